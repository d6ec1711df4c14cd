package embedded

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/logbraid/logbraid/internal/base/awake"
	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// Cmd applies Cancel and WaitDelay itself, by the rules of os/exec. There the delay includes a pause of this process, after
// which a worker would be killed in its clean-up, or its last output cut off. So os/exec gets no context that ends, and only files
// as streams.

// execContext is the context of the embedded exec.Cmd. It keeps working for a program that calls Start on that.
type execContext struct {
	context.Context
	hidden bool // set before the start, if Cmd watches the context
}

func (c *execContext) Done() <-chan struct{} {
	if c.hidden {
		return nil
	}
	return c.Context.Done()
}

// startProcess is [exec.Cmd.Start] for a process that waitProcess waits for.
func (c *Cmd) startProcess() (err error) {
	stdin, stdout, stderr := c.Stdin, c.Stdout, c.Stderr
	var childEnds []*os.File
	defer func() {
		filesystem.CloseAll(childEnds...)
		c.Stdin, c.Stdout, c.Stderr = stdin, stdout, stderr
		if err != nil {
			// The caller may now use its writers again. It may also call Start again, which must not wait for these copiers.
			_ = c.direct.wait(context.Background())
			c.direct = copiers{}
		}
	}()
	for _, stream := range []*io.Writer{&c.Stdout, &c.Stderr} {
		if _, isFile := (*stream).(*os.File); isFile || *stream == nil {
			continue
		}
		if len(childEnds) == 0 || !isSameWriter(stdout, stderr) {
			pipe, err := c.direct.start(*stream)
			if err != nil {
				return err
			}
			childEnds = append(childEnds, pipe)
		}
		*stream = childEnds[len(childEnds)-1]
	}
	c.execCtx.hidden = c.ctx.Err() == nil // otherwise os/exec refuses the start
	if _, isFile := stdin.(*os.File); isFile || stdin == nil {
		return c.Cmd.Start()
	}
	theirs, ours, err := os.Pipe()
	if err != nil {
		return err
	}
	childEnds = append(childEnds, theirs)
	c.Stdin = theirs
	if err := c.Cmd.Start(); err != nil {
		filesystem.CloseAll(ours)
		return err
	}
	c.direct.feed(ours, stdin)
	return nil
}

// waitProcess is [exec.Cmd.Wait].
func (c *Cmd) waitProcess() error {
	var waitErr, stopErr error
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		waitErr = c.Cmd.Wait()
	}()
	select {
	case <-exited:
	case <-c.ctx.Done():
		stopErr = c.callCancel()
	}
	delay, release := c.startWaitDelay()
	defer release()
	select {
	case <-exited:
	case <-delay.Done():
		if err := c.Process.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
			stopErr = fmt.Errorf("exec: killing Cmd: %w", err)
		}
		<-exited
	}
	return cmp.Or(waitErr, stopErr, c.direct.wait(delay))
}

// callCancel returns the error of Wait for a worker that goes on to exit with status 0.
func (c *Cmd) callCancel() error {
	if c.Cancel == nil {
		return nil
	}
	switch err := c.Cancel(); {
	case err == nil:
		return c.ctx.Err()
	case errors.Is(err, os.ErrProcessDone):
		return nil
	default:
		return fmt.Errorf("exec: canceling Cmd: %w", err)
	}
}

// startWaitDelay returns a context that ends after WaitDelay, or never if that is 0.
func (c *Cmd) startWaitDelay() (context.Context, context.CancelFunc) {
	if c.WaitDelay == 0 {
		return context.WithCancel(context.Background())
	}
	return awake.WithTimeout(context.Background(), c.WaitDelay)
}
