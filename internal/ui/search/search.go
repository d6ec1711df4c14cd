// Package search is the main job of the embedded command, and an example of how a program with many worker
// processes is laid out. It looks for the best parameters of a trading strategy: each trial is a process, and what
// all of them log comes together in one log.
//
//	search.go     the master: has the trials run, reads the log at the end
//	pool.go       worker processes: started, watched, started again when they die
//	worker.go     a worker process: runs a trial and logs
//	strategy.go   the job itself; knows nothing of logs
//	screen.go     what a person sees meanwhile
//	summary.go    what the log says at the end
//
// One worker is killed on purpose in the middle. Nothing that it had logged is missing. The package uses only
// the public API, so it can be copied as the start of a program.
package search

import (
	"context"
	"errors"
	"net/url"
	"path/filepath"
	"time"

	"github.com/logbraid/logbraid/pkg/embedded"
)

// DefaultSeed is one with which some trials fail, as they do in real life.
const DefaultSeed = 3

// Job is a search.
type Job struct {
	Trials  int
	Workers int // how many trials run at once
	Seed    uint64
	// Program is the command line of a worker. The number of its trial is added, and it calls Work.
	Program []string
	// Dir is the master's log directory.
	Dir string
}

// Handlers are four files in a log directory: everything as JSON and as text, and orders and trades in files of their own.
func Handlers(dir string) []string {
	dir = (&url.URL{Path: filepath.ToSlash(dir)}).EscapedPath()
	return []string{
		"json://" + dir + "/app.jsonl", "file://" + dir + "/app.log",
		"json://" + dir + "/orders.jsonl?logger=orders", "json://" + dir + "/trades.jsonl?logger=trades",
	}
}

// Run does the job, closes the master, and returns what came of it. When ctx ends, trials that have begun are finished,
// and no others begin.
func (j Job) Run(ctx context.Context, master *embedded.Master, display Display) (*Summary, error) {
	began := time.Now()
	p := &pool{Job: j, master: master, screen: &screen{display, began, make([]string, j.Workers)}, accepted: map[string]uint64{}}
	err := p.run(ctx)
	s := &Summary{Seconds: time.Since(began).Seconds(), Workers: j.Workers, Dir: j.Dir, Killed: p.killed, Trials: p.done, Best: p.best}
	// Close returns when everything that was accepted is in the files.
	if err := errors.Join(err, master.Close(context.Background())); err != nil {
		return nil, err
	}
	s.count(master.Stats().Collector, p.accepted)
	if err := s.readLog(context.Background(), began, p.accepted); err != nil {
		s.Unread = err.Error()
	}
	return s, nil
}
