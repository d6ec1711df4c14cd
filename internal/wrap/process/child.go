// Package process supervises a wrapped command: it starts each copy with a relay for its output, and passes on signals.
//
// Under "embedded" and "collector exec" a copy has a process group of its own, and what it leaves behind is cleaned up.
// Under "logbraid run" a single copy stays in the foreground, in the group that it would have alone (foreground.go).
package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/logbraid/logbraid/internal/worker/output"
	"github.com/logbraid/logbraid/internal/wrap/ending"
	"github.com/logbraid/logbraid/internal/wrap/relay"
)

// LeftBehind is what to log when ChildEnd.Left.
const LeftBehind = "the command has ended, but processes that it had started held its output and said nothing: they were ended"

// A Child is a started command with its process group and its relay.
type Child struct {
	Cmd        *exec.Cmd
	group      group
	relay      *relay.Relay
	watch      ending.Watch
	began      time.Time
	foreground bool          // its process group is not ours to signal
	linger     time.Duration // relay.Linger; tests do not wait for so long

	mu       sync.Mutex
	stopping bool        // the command alone was asked to end
	asked    []os.Signal // the stop signals that it has had
	exited   time.Time   // when the command has ended; its group may live on
	gone     bool        // wait is over: the process id may be another process's by now
}

// A ChildEnd says how a command has ended.
type ChildEnd struct {
	State *os.ProcessState
	How   *ending.ProcessEnd // for its record; Polite includes Asked
	Took  time.Duration
	// Left: descendants held the output open without printing, and were ended or cut off.
	Left bool
	// Asked: it has ended of a stop signal or a closed pipe that was passed on, or with that signal's exit code.
	Asked bool
	// Output is what was published of it.
	Output relay.Result
	// Err is why the output may not have been read to its end.
	Err error
}

// start calls ready with the run of the output, right before launch starts the command.
func start(cmd *exec.Cmd, o relay.Options, launch func(*exec.Cmd) (group, error), ready func(run string)) (*Child, error) {
	name := cmd.Args[0]
	r, err := relay.Attach(cmd, o)
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", name, err)
	}
	ready(r.Run())
	watch := ending.WatchChild()
	g, err := launch(cmd)
	r.Started()
	if err != nil {
		_, closeErr := r.Close(context.Background())
		return nil, fmt.Errorf("start %s: %w", name, errors.Join(err, closeErr))
	}
	return &Child{Cmd: cmd, group: g, relay: r, watch: watch, began: time.Now(), linger: relay.Linger}, nil
}

// wait returns when the command has ended and its output is published. ctx ends the wait for the output.
func (c *Child) wait(ctx context.Context) ChildEnd {
	err := c.Cmd.Wait()
	if _, ok := errors.AsType[*exec.ExitError](err); ok {
		err = nil
	}
	e := ChildEnd{State: c.Cmd.ProcessState, Took: time.Since(c.began)}
	if e.State == nil {
		e.State = &os.ProcessState{}
	}
	e.How = c.watch.Of(e.State)
	c.relay.Explain(e.How)
	c.mu.Lock()
	c.exited = time.Now()
	stopped := c.stopping || hungUp(e.State)
	c.mu.Unlock()
	finish := c.relay.Leave
	if !c.foreground {
		if stopped { // a shell script dies of the signal without passing it on
			_ = c.signal(request, true)
		}
		e.Left, finish = c.cleanUp(ctx), c.relay.Close
	}
	c.mu.Lock()
	c.gone = true
	c.group.close()
	c.mu.Unlock()
	e.Output, e.Err = finish(ctx)
	e.Err = errors.Join(err, e.Err)
	c.mu.Lock()
	defer c.mu.Unlock()
	e.Asked = slices.ContainsFunc(c.asked, func(sig os.Signal) bool { return endedBy(sig, e.State) })
	e.Asked = e.Asked || e.Output.HungUp && ExitCode(e.State) == SignalCode(syscall.SIGPIPE)
	e.How.Polite = e.How.Polite || e.Asked
	return e
}

// cleanUp deals with descendants that hold the output. They are read as long as they print. Then they get a request to
// end, then no choice; one that has left the group loses its output only.
func (c *Child) cleanUp(ctx context.Context) (left bool) {
	state := output.Active
	for state == output.Active && ctx.Err() == nil {
		state = c.relay.Await(ctx, c.linger)
	}
	for _, sig := range []os.Signal{request, os.Kill} {
		if state != output.Ended && ctx.Err() == nil {
			_ = c.signal(sig, true)
			state, left = c.relay.Await(ctx, c.linger), true
		}
	}
	return left
}

// signal reaches the command, or its whole group. Once the command has ended there is only the group.
func (c *Child) signal(sig os.Signal, group bool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.gone {
		return nil
	}
	if (!group || c.foreground) && c.exited.IsZero() {
		c.stopping = c.stopping || sig == request
		if err := c.Cmd.Process.Signal(sig); !errors.Is(err, os.ErrProcessDone) {
			return err
		}
	}
	if c.foreground {
		return nil
	}
	return c.group.signal(sig)
}

// noteStop records that the command gets a signal that asks it to end.
func (c *Child) noteStop(sig os.Signal) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if slices.Contains(StopSignals, sig) && !slices.Contains(c.asked, sig) {
		c.asked = append(c.asked, sig)
	}
}

// exitTime is zero while the command runs.
func (c *Child) exitTime() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.exited
}

func (c *Child) running() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.gone
}
