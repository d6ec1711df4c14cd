// Package process supervises the commands of "embedded" and "collector exec": it starts each in a process group of its
// own with a relay for its output, passes on signals, and cleans up what a command leaves behind.
package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/worker/output"
	"github.com/logbraid/logbraid/internal/worker/relay"
)

// LeftBehind is what to log when End.Left.
const LeftBehind = "the command has ended, but processes that it had started held its output and said nothing: they were ended"

// A Child is a started command with its process group and its relay.
type Child struct {
	Cmd    *exec.Cmd
	relay  *relay.Relay
	began  time.Time
	linger time.Duration // relay.Linger; tests do not wait for so long

	mu       sync.Mutex
	stopping bool // the command alone was asked to end
	exited   bool // the command has; its group may live on
	gone     bool // wait is over: the process id may be another process's by now
}

// An End says how a command has ended.
type End struct {
	State *os.ProcessState
	Took  time.Duration
	// Left: descendants held the output open without printing, and were ended or cut off.
	Left bool
	// Output is what was published of it.
	Output relay.Result
	// Err is why the output may not have been read to its end.
	Err error
}

func start(cmd *exec.Cmd, o relay.Options) (*Child, error) {
	ownGroup(cmd)
	r, err := relay.Attach(cmd, o)
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", cmd.Args[0], err)
	}
	err = cmd.Start()
	r.Started()
	if err != nil {
		_, closeErr := r.Close(context.Background())
		return nil, fmt.Errorf("start %s: %w", cmd.Args[0], errors.Join(err, closeErr))
	}
	return &Child{Cmd: cmd, relay: r, began: time.Now(), linger: relay.Linger}, nil
}

// wait returns when the command has ended and its output is published. ctx ends the wait for the output.
func (c *Child) wait(ctx context.Context) End {
	err := c.Cmd.Wait()
	if _, ok := errors.AsType[*exec.ExitError](err); ok {
		err = nil
	}
	e := End{State: c.Cmd.ProcessState, Took: time.Since(c.began)}
	if e.State == nil {
		e.State = &os.ProcessState{}
	}
	c.mu.Lock()
	c.exited = true
	stopped := c.stopping || hungUp(e.State)
	c.mu.Unlock()
	if stopped { // a shell script dies of the signal without passing it on
		_ = c.signal(request, true)
	}
	e.Left = c.cleanUp(ctx)
	c.mu.Lock()
	c.gone = true
	c.mu.Unlock()
	e.Output, e.Err = c.relay.Close(ctx)
	e.Err = errors.Join(err, e.Err)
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
	if !group && !c.exited {
		c.stopping = c.stopping || sig == request
		if err := c.Cmd.Process.Signal(sig); !errors.Is(err, os.ErrProcessDone) {
			return err
		}
	}
	return signalGroup(c.Cmd.Process, sig)
}

func (c *Child) running() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.gone
}
