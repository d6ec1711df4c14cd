// Package search is the main job of the embedded command, and an example of how a program with many worker
// processes is laid out. It looks for the best parameters of a trading strategy: each trial is a process, and what
// all of them log comes together in one log.
//
//	search.go     the master: starts the log, has the trials run, reads the log at the end
//	pool.go       worker processes: started, watched, started again when they die
//	worker.go     a worker process: runs a trial and logs
//	strategy.go   the job itself; knows nothing of logs
//	screen.go     what a person sees meanwhile
//	summary.go    what the log says at the end
//
// One worker is killed on purpose in the middle. Nothing that it had logged is missing.
package search

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/query/overview"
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
	// Log is the master's configuration. Without Handlers there are four files in its Dir: everything as
	// JSON and as text, and the orders and trades in files of their own.
	Log embedded.Config
}

// Run does the job and returns what came of it. What a person may like to see meanwhile goes to screen.
// When ctx ends, trials that have begun are finished, and no others begin.
func (j Job) Run(ctx context.Context, screen io.Writer) (*Summary, error) {
	if len(j.Log.Handlers) == 0 {
		dir := filepath.ToSlash(j.Log.Dir)
		j.Log.Handlers = []string{
			"json://" + dir + "/app.jsonl", "file://" + dir + "/app.log",
			"json://" + dir + "/orders.jsonl?logger=orders", "json://" + dir + "/trades.jsonl?logger=trades",
		}
	}
	master, err := embedded.Start(ctx, j.Log)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	p := &pool{Job: j, master: master, screen: newScreen(screen, j), accepted: map[string]uint64{}}
	if url := master.PageURL(); url != "" {
		fmt.Fprintln(screen, "watch it in a browser:", url)
	}
	if p.screen.Terminal() {
		p.screen.watch = overview.Start(j.Log.Dir, began, status.Of(master.Collector()))
		defer p.screen.watch.Close()
	}
	err = p.run(ctx)
	s := &Summary{Seconds: time.Since(began).Seconds(), Workers: j.Workers, Dir: j.Log.Dir, Killed: p.killed, Trials: p.done, Best: p.best}
	// Close returns when everything that was accepted is in the files.
	if err := errors.Join(err, master.Close(context.Background())); err != nil {
		return nil, err
	}
	if err := s.readLog(filepath.Join(j.Log.Dir, "app.jsonl"), p.accepted); err != nil {
		return nil, fmt.Errorf("read the log: %w", err)
	}
	s.Wrong, err = overview.WentWrong(context.Background(), j.Log.Dir, began)
	return s, err
}
