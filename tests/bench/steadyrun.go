package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/logbraid/logbraid/tests/bench/job"
)

// A steady run is measured in a window in its middle, so that start and exit do not count.
//
// The CPU time includes the workers' own pacing. Work that recurs less often, such as a heartbeat, may fall outside the
// window. Bytes are write_bytes of /proc/PID/io: log files, journal and buffers, in whole pages. A page counts again if
// it changes after an fsync, which the peers never call. On tmpfs the figure is 0, so give -scratch a directory on a
// disk.
const (
	steadyLead   = job.Lead
	steadyWindow = job.Window
	steadyTail   = 400 * time.Millisecond
	steadyLength = steadyLead + steadyWindow + steadyTail

	// steadyStagger keeps the workers out of step. Records that arrive together would share a wake-up and a commit.
	steadyStagger = 22500 * time.Microsecond
)

// A steadyCost is what all processes of a run consume in a second.
type steadyCost struct {
	cpuMillis, kilobytes float64
	computedMillis       float64 // the part of cpuMillis in which busy workers computed
}

// A steadyRun runs one system once. It fails if its log is incomplete.
type steadyRun func(context.Context) (steadyCost, error)

// steadyRecords is how many records a worker logs in a run, at rate records a second.
func steadyRecords(rate int) int { return int(steadyLength * time.Duration(rate) / time.Second) }

// steadyGo gives a contestant's workers a steady load.
func (b *Bench) steadyGo(rate int, run func(context.Context, *Round) (string, error)) steadyRun {
	paced := *b
	paced.Load.Records = max(1, steadyRecords(rate)) // an idle worker logs once, after the window
	paced.Load.Pace = steadyLength / time.Duration(paced.Load.Records)
	return func(ctx context.Context) (steadyCost, error) {
		var c steadyCost
		measured := func(ctx context.Context, r *Round) (string, error) {
			r.stagger = steadyStagger
			r.whileLogging = func() (err error) {
				c, err = measureWindow(r.started)
				return err
			}
			return run(ctx, r)
		}
		sample, err := paced.runOnce(ctx, Contestant{Name: "steady", Run: measured})
		c.computedMillis = 1e3 * sample.Computed.Seconds() / steadyWindow.Seconds()
		return c, err
	}
}

// steadyPython gives a case of calls.py a steady load, in a child process.
func (b *Bench) steadyPython(rate int, call callCase) steadyRun {
	return func(ctx context.Context) (c steadyCost, err error) {
		script, err := filepath.Abs("calls.py")
		if err != nil {
			return c, err
		}
		dir, err := os.MkdirTemp(b.Dir, "steady")
		if err != nil {
			return c, err
		}
		records := steadyRecords(rate)
		args := []string{script, call.name, strconv.Itoa(records), os.DevNull, strconv.Itoa(rate), "child"}
		running, stop := context.WithCancel(ctx)
		ended := make(chan error, 1)
		go func() {
			defer stop()
			_, err := wrappedJob{slices.Concat(call.python, args), records}.run(ctx, dir)
			ended <- err
		}()
		err = await(running, "the first record", func() bool {
			log, _ := os.ReadFile(filepath.Join(dir, "logs", "app.jsonl")) // it may not exist yet
			return job.Count(log) > 0
		})
		if err == nil {
			c, err = measureWindow(time.Now())
		}
		return c, errors.Join(err, <-ended)
	}
}

// measureWindow measures all processes below the bench, whose workers began to log at the given time.
func measureWindow(began time.Time) (steadyCost, error) {
	time.Sleep(time.Until(began.Add(steadyLead)))
	pids := descendants(os.Getpid())
	first, err := readUsage(pids)
	if err != nil {
		return steadyCost{}, err
	}
	time.Sleep(time.Until(began.Add(steadyLead + steadyWindow)))
	last, err := readUsage(pids)
	if err != nil {
		return steadyCost{}, err
	}
	if time.Since(began) >= steadyLength {
		return steadyCost{}, errors.New("the workers ended before the measurement did: the machine is too busy")
	}
	seconds := last.at.Sub(first.at).Seconds()
	return steadyCost{
		cpuMillis: 1e3 * (last.cpu - first.cpu).Seconds() / seconds,
		kilobytes: float64(last.written-first.written) / 1e3 / seconds,
	}, nil
}
