package demo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"syscall"

	"github.com/logbraid/logbraid/pkg/embedded"
)

// A pool runs the trials, several at once, each in its own process.
type pool struct {
	Job
	master   *embedded.Master
	progress *progressView

	mu           sync.Mutex
	trialsDone   int
	trialsFailed int
	best         *result
	killedPID    int               // process id of the worker that was killed on purpose
	accepted     map[string]uint64 // by run: records accepted by log calls, as last reported by the worker
}

func (p *pool) run(ctx context.Context) error {
	defer p.progress.Show()
	errs := make([]error, p.Workers)
	free := make(chan int, p.Workers) // indexes of the idle workers w1, w2, ...
	for i := range p.Workers {
		free <- i
	}
	for trial := 1; trial <= p.Trials && ctx.Err() == nil; trial++ {
		i := <-free
		go func() {
			errs[i] = errors.Join(errs[i], p.runTrial(i, trial))
			free <- i
		}()
	}
	for range p.Workers {
		<-free
	}
	return errors.Join(errs...)
}

// runTrial runs a trial in a new process, and retries if that process is killed on purpose or interrupted.
func (p *pool) runTrial(i, trial int) error {
	name := fmt.Sprintf("w%d", i+1)
	// A started trial always finishes, so the context is never cancelled. LOGBRAID_FIELDS adds fields to each of its
	// records.
	cmd := p.master.Command(context.Background(), name, p.Program[0], append(slices.Clip(p.Program[1:]), strconv.Itoa(trial))...)
	cmd.Env = append(cmd.Env, fmt.Sprintf("LOGBRAID_FIELDS=trial=%d", trial))
	// By default both streams would be logged. These workers publish their own records, and print only results.
	cmd.Stderr = p.progress
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	killed := false
	for results := json.NewDecoder(stdout); ; {
		var r result
		if results.Decode(&r) != nil {
			break // the process has ended
		}
		killed = p.handleResult(i, &r, cmd.Process) || killed
	}
	err = cmd.Wait() // the master logs an abnormal ending
	switch {
	case killed, wasInterrupted(cmd.ProcessState):
		return p.runTrial(i, trial)
	case err != nil:
		return fmt.Errorf("worker %s: %w", name, err)
	}
	return nil
}

// wasInterrupted reports whether Ctrl-C or SIGTERM to the process group killed a worker that was still starting, before it
// could ignore them.
func wasInterrupted(state *os.ProcessState) bool {
	if state == nil {
		return false
	}
	const controlCExit = 0xC000013A // on Windows
	if uint32(state.ExitCode()) == controlCExit {
		return true
	}
	status, _ := state.Sys().(syscall.WaitStatus)
	return status.Signaled() && (status.Signal() == syscall.SIGINT || status.Signal() == syscall.SIGTERM)
}

// handleResult records a worker's result. Halfway through the job it kills one worker, just after that worker has logged a
// few hundred records.
func (p *pool) handleResult(i int, r *result, worker *os.Process) (killed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.accepted[r.Run] = r.Accepted
	switch {
	case r.Error != "":
		p.trialsDone++
		p.trialsFailed++
	case r.Done:
		p.trialsDone++
		if p.best == nil || r.Profit > p.best.Profit {
			p.best = r
		}
	case p.killedPID == 0 && p.trialsDone >= p.Trials/2:
		p.killedPID, killed = worker.Pid, true
		_ = worker.Kill()
		fmt.Fprintf(p.progress,
			"kill -9 %d: worker w%d dies in the middle of trial %d, on purpose; another takes its place\n",
			worker.Pid, i+1, r.Trial)
	}
	p.progress.show(i, r, p)
	return killed
}
