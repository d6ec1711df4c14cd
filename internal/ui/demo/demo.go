// Package demo is what "logbraid demo" runs, and an example of how to structure a program with many worker
// processes. It searches for the best parameters of a trading strategy. Each trial is a process, and all of them
// write to one log.
//
//	demo.go       the master: runs the trials, then checks the final counts against the log; the progress display
//	pool.go       starts worker processes, watches them, and restarts killed ones
//	worker.go     a worker process: runs one trial and logs
//	strategy.go   the simulation, which does no logging
//
// One worker is killed on purpose halfway through, and none of its records are lost. The package uses only the public API,
// so you can copy it as a starting point.
package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/embedded"
)

// With the defaults a few trials fail, as they do in real life, and each error occurs more than once.
const (
	DefaultSeed   = 12
	DefaultTrials = 60
)

// A Job describes a parameter search.
type Job struct {
	Trials  int
	Workers int // how many trials run at once
	Seed    uint64
	// Program is the command line of a worker. The trial's number is appended to it. The program must call WorkerMain.
	Program []string
	// Dir is the master's log directory.
	Dir string
}

// HandlerURLs returns handlers for four files in dir: all records as JSON and as text, and one file each for orders and trades.
func HandlerURLs(dir string) []string {
	dir = (&url.URL{Path: filepath.ToSlash(dir)}).EscapedPath()
	return []string{
		"json://" + dir + "/app.jsonl", "file://" + dir + "/app.log",
		"json://" + dir + "/orders.jsonl?logger=orders", "json://" + dir + "/trades.jsonl?logger=trades",
	}
}

// Run runs the job, closes the master, and returns a summary. When ctx is cancelled, running trials finish and no new ones
// start.
func (j Job) Run(ctx context.Context, master *embedded.Master, display Display) (*Summary, error) {
	began := time.Now()
	p := &pool{Job: j, master: master, progress: &progressView{display, began, make([]string, j.Workers)}, accepted: map[string]uint64{}}
	err := p.run(ctx)
	s := &Summary{
		Seconds: time.Since(began).Seconds(),
		Workers: j.Workers,
		Dir:     j.Dir,
		Killed:  p.killedPID,
		Trials:  p.trialsDone,
		Best:    p.best,
	}
	// Close returns when everything that was accepted is in the files.
	if err := errors.Join(err, master.Close(context.Background())); err != nil {
		return nil, err
	}
	s.sumRecordCounts(master.Stats().Collector, p.accepted)
	if err := s.readLog(context.Background(), began, p.accepted); err != nil {
		s.Unread = err.Error()
	}
	return s, nil
}

// A Display shows the job's progress to the user.
type Display interface {
	io.Writer             // receives lines about one-off events
	Show(lines ...string) // replaces the lines of the last call; it may do nothing
}

// A progressView formats the job's progress as lines.
type progressView struct {
	Display
	began         time.Time
	latestResults []string // each worker's latest result
}

// show displays a worker's result and the pool's progress. The pool never calls it concurrently.
func (v *progressView) show(worker int, r *result, p *pool) {
	v.latestResults[worker] = fmt.Sprintf("  w%-2d %s", worker+1, r)
	const bar = 30
	full := bar * p.trialsDone / p.Trials
	lines := append(v.latestResults[:p.Workers:p.Workers],
		fmt.Sprintf("  %s%s %d of %d, %d failed, %.1f s",
			strings.Repeat("█", full), strings.Repeat("░", bar-full), p.trialsDone, p.Trials,
			p.trialsFailed, time.Since(v.began).Seconds()),
		fmt.Sprintf("  best so far: %s", p.best))
	v.Show(lines...)
}

// A Summary is the result of a search.
type Summary struct {
	Trials  int     `json:"trials"`
	Seconds float64 `json:"seconds"`
	Workers int     `json:"workers"`
	Killed  int     `json:"killed,omitempty"` // process id of the worker that was killed on purpose
	Best    *result `json:"best,omitempty"`
	Dir     string  `json:"dir"`

	Accepted  uint64 `json:"accepted"`         // records accepted by the workers' log calls
	Committed uint64 `json:"committed"`        // of these, by the collector's count
	Written   uint64 `json:"written"`          // of these, read back from the log; fewer after retention or a handler's filter
	LastWords uint64 `json:"last_words"`       // records that the killed worker had logged but not sent
	Disorder  uint64 `json:"disorder"`         // records that are duplicated or out of order
	Unread    string `json:"unread,omitempty"` // why the log could not be read back, for example because it has no JSON file
}

// sumRecordCounts totals the workers' reported counts and the collector's counts, by run. The killed worker may have logged more than
// it last reported.
func (s *Summary) sumRecordCounts(stats collector.Stats, accepted map[string]uint64) {
	for _, n := range accepted {
		s.Accepted += n
	}
	for _, run := range stats.Runs {
		if reported, ours := accepted[run.Run]; ours {
			s.Accepted += max(reported, run.Logged) - reported
			s.Committed += run.Written
		}
	}
}

// readLog reads these runs' records back through the public API, including rotated and compressed files.
func (s *Summary) readLog(ctx context.Context, began time.Time, runs map[string]uint64) error {
	log, err := consumer.Start(ctx, consumer.Config{Dir: s.Dir, Since: began})
	if err != nil {
		return err
	}
	defer log.Close()
	last := map[string]uint64{} // by run, the seq of its last record
	for r, err := range log.Records(ctx) {
		if errors.As(err, new(*consumer.Gap)) {
			continue // a gap shows up as a lower Written
		} else if err != nil {
			return err
		}
		if _, ours := runs[r.Run]; !ours { // from an earlier search, or from the master, which logs a worker's death
			dead, _ := r.Str("dead_run")
			if n, ok := r.Int("recovered"); ok && runs[dead] > 0 {
				s.LastWords = uint64(n)
			}
			continue
		}
		if r.Seq <= last[r.Run] {
			s.Disorder++
			continue
		}
		last[r.Run] = r.Seq
		s.Written++
	}
	return nil
}
