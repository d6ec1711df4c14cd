package search

import (
	"fmt"
	"io"
	"strings"
	"time"
)

// A Display shows the job's progress to the user.
type Display interface {
	io.Writer             // receives lines about one-off events
	Show(lines ...string) // replaces the lines of the last call; it may do nothing
}

// A screen formats the job's progress as lines.
type screen struct {
	Display
	began time.Time
	found []string // each worker's latest result
}

// show displays a worker's result and the pool's progress. The pool never calls it concurrently.
func (s *screen) show(worker int, r *result, p *pool) {
	s.found[worker] = fmt.Sprintf("  w%-2d %s", worker+1, r)
	const bar = 30
	full := bar * p.done / p.Trials
	lines := append(s.found[:p.Workers:p.Workers],
		fmt.Sprintf("  %s%s %d of %d, %d failed, %.1f s",
			strings.Repeat("█", full), strings.Repeat("░", bar-full), p.done, p.Trials, p.failed, time.Since(s.began).Seconds()),
		fmt.Sprintf("  best so far: %s", p.best))
	s.Show(lines...)
}
