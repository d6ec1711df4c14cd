package embedded

import (
	"cmp"
	"io"
	"os"
	"os/exec"
	"reflect"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/wrap/relay"
)

// A tee connects the relay to the writers of a Cmd. As in os/exec, a file is written directly, and any other writer gets
// a pipe and a goroutine.
type tee struct {
	readers  []*os.File
	copyErrs chan error // one for each reader
}

// startTee moves the writers that the program has set from c to the relay's options.
func (c *Cmd) startTee(o *relay.Options) (err error) {
	c.tee.copyErrs = make(chan error, 2)
	stdout, stderr := c.takeWriter(&c.Stdout), c.takeWriter(&c.Stderr)
	if c.Stdout != nil && c.Stderr != nil {
		return nil
	}
	o.Tee = true
	o.TeeTo.Stdout, err = c.tee.openFileFor(stdout, o)
	o.TeeTo.Stderr = o.TeeTo.Stdout // one goroutine at a time may call a shared writer
	if same := reflect.ValueOf(stdout).Comparable() && stdout == stderr; !same && err == nil {
		o.TeeTo.Stderr, err = c.tee.openFileFor(stderr, o)
	}
	for i := range c.pipes {
		o.TeePipes, c.pipes[i][1] = append(o.TeePipes, c.pipes[i][1]), nil
	}
	return err
}

// takeWriter clears a stream of c, so that the relay reads it. It leaves one that a wrapper around this process logs.
func (c *Cmd) takeWriter(stream *io.Writer) io.Writer {
	w := *stream
	if f, ok := w.(*os.File); ok && relay.IsCaptured(c.Env, f) {
		return nil
	}
	*stream = nil
	return w
}

func (t *tee) openFileFor(w io.Writer, o *relay.Options) (*os.File, error) {
	switch w := w.(type) {
	case *os.File:
		return w, nil
	case nil:
		null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
		o.TeePipes = append(o.TeePipes, null)
		return null, err
	}
	ours, theirs, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	t.readers, o.TeePipes = append(t.readers, ours), append(o.TeePipes, theirs)
	o.OutliveTee = true // the pipe ends with this process, and the worker does not
	go func() {
		defer ours.Close()
		_, err := io.Copy(w, ours)
		t.copyErrs <- err
	}()
	return theirs, nil
}

// wait returns when no writer is called any more. delay is [exec.Cmd.WaitDelay].
func (t *tee) wait(delay time.Duration) (err error) {
	var limit <-chan time.Time
	if delay > 0 {
		limit = time.After(delay)
	}
	for left := len(t.readers); left > 0; {
		select {
		case failure := <-t.copyErrs:
			err, left = cmp.Or(err, failure), left-1
		case <-limit:
			err = cmp.Or(err, exec.ErrWaitDelay)
			filesystem.CloseAll(t.readers...)
		}
	}
	return err
}
