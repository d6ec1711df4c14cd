package search

import (
	"fmt"
	"io"
	"strings"
	"time"
)

// A Display is where a person watches the job.
type Display interface {
	io.Writer             // takes lines on what happens once
	Show(lines ...string) // replaces the lines of the last call; it may do nothing
}

// A screen puts the job's progress into lines.
type screen struct {
	Display
	began time.Time
	found []string // last by each worker
}

// show shows what a worker has found, and how far the pool is. The pool calls it for one worker at a time.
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
