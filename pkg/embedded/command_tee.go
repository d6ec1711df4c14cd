package embedded

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"reflect"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/wrap/relay"
)

// startTee moves the writers that the program has set from c to the relay's options.
func (c *Cmd) startTee(o *relay.Options) (err error) {
	stdout, stderr := c.takeWriter(&c.Stdout), c.takeWriter(&c.Stderr)
	if c.Stdout != nil && c.Stderr != nil {
		return nil
	}
	o.Tee = true
	o.TeeTo.Stdout, err = c.openTeeFile(stdout, o)
	o.TeeTo.Stderr = o.TeeTo.Stdout // one goroutine at a time may call a shared writer
	if !isSameWriter(stdout, stderr) && err == nil {
		o.TeeTo.Stderr, err = c.openTeeFile(stderr, o)
	}
	for i := range c.pipes {
		o.TeeReaderPID = os.Getpid()
		o.TeePipes, c.pipes[i][1] = append(o.TeePipes, c.pipes[i][1]), nil
	}
	return err
}

func isSameWriter(a, b io.Writer) bool { return reflect.ValueOf(a).Comparable() && a == b }

// takeWriter clears a stream of c, so that the relay reads it. It leaves one that a wrapper around this process logs.
func (c *Cmd) takeWriter(stream *io.Writer) io.Writer {
	w := *stream
	if f, ok := w.(*os.File); ok && relay.IsCaptured(c.Env, f) {
		return nil
	}
	*stream = nil
	return w
}

func (c *Cmd) openTeeFile(w io.Writer, o *relay.Options) (*os.File, error) {
	switch w := w.(type) {
	case *os.File:
		return w, nil
	case nil:
		null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
		o.TeePipes = append(o.TeePipes, null)
		return null, err
	}
	pipe, err := c.tee.start(w)
	if err != nil {
		return nil, err
	}
	o.TeePipes = append(o.TeePipes, pipe)
	o.OutliveTee = true // the pipe ends with this process, and the worker does not
	return pipe, nil
}

// awaitTee gives the writers WaitDelay for the rest of what the relay has passed on.
func (c *Cmd) awaitTee() error {
	delay, release := c.startWaitDelay()
	defer release()
	return c.tee.wait(delay)
}

// copiers serve the streams of a Cmd. As in os/exec, a file is used directly, and any other stream gets a pipe and a goroutine.
type copiers struct {
	pipes []*os.File   // this process's ends
	errs  []chan error // one for each pipe
}

// start returns a pipe that leads to w. The caller closes it.
func (c *copiers) start(w io.Writer) (*os.File, error) {
	ours, theirs, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	c.run(ours, func() error {
		_, err := io.Copy(w, ours)
		return err
	})
	return theirs, nil
}

// feed copies r to a worker's input, and closes that.
func (c *copiers) feed(pipe *os.File, r io.Reader) {
	c.run(pipe, func() error {
		_, err := io.Copy(pipe, r)
		// A worker need not read all of its input. But a failed write to another file, as by an io.TeeReader, is r's error.
		failure, ok := errors.AsType[*fs.PathError](err)
		if ok && failure.Op == "write" && failure.Path == pipe.Name() {
			return nil
		}
		return err
	})
}

func (c *copiers) run(pipe *os.File, copyAll func() error) {
	result := make(chan error, 1)
	c.pipes = append(c.pipes, pipe)
	c.errs = append(c.errs, result)
	go func() {
		defer pipe.Close()
		result <- copyAll()
	}()
}

// wait returns when no stream is used any more. When delay ends, it cuts the copying short.
func (c *copiers) wait(delay context.Context) (err error) {
	for _, result := range c.errs {
		select {
		case failure := <-result:
			err = cmp.Or(err, failure)
		case <-delay.Done():
			err = cmp.Or(err, exec.ErrWaitDelay)
			filesystem.CloseAll(c.pipes...)
			<-result
		}
	}
	return err
}
