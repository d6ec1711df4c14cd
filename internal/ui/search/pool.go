package search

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

// A pool runs the trials, several at once, each in a process of its own.
type pool struct {
	Job
	master *embedded.Master
	screen *screen

	mu       sync.Mutex
	done     int
	failed   int
	best     *result
	killed   int               // process id of the worker that was killed on purpose
	accepted map[string]uint64 // by run: records that log calls have accepted, as the worker said last
}

func (p *pool) run(ctx context.Context) error {
	defer p.screen.Show()
	errs := make([]error, p.Workers)
	free := make(chan int, p.Workers) // workers w1, w2, ... that have no trial now
	for i := range p.Workers {
		free <- i
	}
	for trial := 1; trial <= p.Trials && ctx.Err() == nil; trial++ {
		i := <-free
		go func() {
			errs[i] = errors.Join(errs[i], p.try(i, trial))
			free <- i
		}()
	}
	for range p.Workers {
		<-free
	}
	return errors.Join(errs...)
}

// try runs a trial in a new process, and in another one if the first is killed on purpose or interrupted.
func (p *pool) try(i, trial int) error {
	name := fmt.Sprintf("w%d", i+1)
	// A trial that has begun is finished, so the context never ends. The fields will stand in each of its records.
	cmd := p.master.Command(context.Background(), name, p.Program[0], append(slices.Clip(p.Program[1:]), strconv.Itoa(trial))...)
	cmd.Env = append(cmd.Env, fmt.Sprintf("LOGBRAID_FIELDS=trial=%d", trial))
	// Left alone, both streams would be logged. These workers log by themselves, and print only results.
	cmd.Stderr = p.screen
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
			break // the end of the process
		}
		killed = p.note(i, &r, cmd.Process) || killed
	}
	err = cmd.Wait() // the log says how it ended, if not well
	switch {
	case killed, interrupted(cmd.ProcessState):
		return p.try(i, trial)
	case err != nil:
		return fmt.Errorf("worker %s: %w", name, err)
	}
	return nil
}

// interrupted reports whether Ctrl-C or SIGTERM to the group hit a worker that was still starting, and did not ignore them yet.
func interrupted(state *os.ProcessState) bool {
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

// note takes what a worker has found into account. In the middle of the job this is where one gets killed, just
// after it has logged some hundred records.
func (p *pool) note(i int, r *result, worker *os.Process) (killed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.accepted[r.Run] = r.Accepted
	switch {
	case r.Error != "":
		p.done++
		p.failed++
	case r.Done:
		p.done++
		if p.best == nil || r.Profit > p.best.Profit {
			p.best = r
		}
	case p.killed == 0 && p.done >= p.Trials/2:
		p.killed, killed = worker.Pid, true
		_ = worker.Kill()
		fmt.Fprintf(p.screen, "kill -9 %d: worker w%d dies in the middle of trial %d, on purpose; another takes its place\n", worker.Pid, i+1, r.Trial)
	}
	p.screen.show(i, r, p)
	return killed
}
