package search

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/query/overview"
	"github.com/logbraid/logbraid/internal/ui/cli"
)

// A screen shows how the job goes: on a terminal some lines that are drawn again and again, elsewhere only
// what happens once.
type screen struct {
	*cli.Live
	began time.Time
	found []string        // last by each worker
	watch *overview.Watch // nil: no terminal
}

func newScreen(out io.Writer, j Job) *screen {
	fmt.Fprintf(out, "%d trials of a trading strategy on %d workers; the log is in %s\n", j.Trials, j.Workers, j.Log.Dir)
	return &screen{Live: cli.NewLive(out), began: time.Now(), found: make([]string, j.Workers)}
}

// show shows what a worker has found, and how far the pool is. The pool calls it for one worker at a time.
func (s *screen) show(worker int, r *result, p *pool) {
	if s.watch == nil {
		return
	}
	s.found[worker] = fmt.Sprintf("  w%-2d %s", worker+1, r)
	const bar = 30
	full := bar * p.done / p.Trials
	lines := append(s.found[:p.Workers:p.Workers],
		fmt.Sprintf("  %s%s %d of %d, %d failed, %.1f s",
			strings.Repeat("█", full), strings.Repeat("░", bar-full), p.done, p.Trials, p.failed, time.Since(s.began).Seconds()),
		fmt.Sprintf("  best so far: %s", p.best))
	for _, line := range s.watch.View().Progress() {
		lines = append(lines, "  "+line)
	}
	s.Show(lines...)
}
