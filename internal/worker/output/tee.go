package output

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/logbraid/logbraid/internal/base/platform"
)

// TeeVariable is 1 in the environment of a command whose output is passed on.
const TeeVariable = "_LOGBRAID_TEE"

// A Tee is where the command's streams would have gone. The zero value passes nothing on.
type Tee struct{ Stdout, Stderr *os.File }

// A destination is one file of a Tee. It belongs to the reading goroutine, so a destination that blocks holds up the
// command, as it would without us.
type destination struct {
	file    *os.File
	closed  atomic.Bool // nobody reads it any more
	unwatch func()      // returns when the file is no longer polled; nil: it is not
}

func (r *Reader) destination(stderr bool) *destination {
	if stderr {
		return &r.stderr
	}
	return &r.stdout
}

// watchDestinations notices a reader that leaves while nothing is printed, so that the command's very next write fails.
func (r *Reader) watchDestinations() {
	for _, d := range []*destination{&r.stdout, &r.stderr} {
		if d.file == nil {
			continue
		}
		stop, stopper, err := os.Pipe()
		if err != nil {
			continue // the next write notices
		}
		done := make(chan struct{})
		d.unwatch = func() { _ = stopper.Close(); <-done }
		go func(file *os.File) {
			defer close(done)
			defer stop.Close()
			if hungUp(file, stop) {
				r.do(func() { r.hangUp(d) })
			}
		}(d.file)
	}
}

// ReleaseTee closes each file of the Tee from now on, once no stream leads to it. So the reader of standard output sees its
// end although a daemon keeps standard error. The files must be the Reader's own. The last is left to this process's exit.
func (r *Reader) ReleaseTee() {
	r.do(func() {
		r.releasing = true
		r.releaseUnused()
	})
}

func (r *Reader) releaseUnused() {
	streams := r.open()
	if r.options.TTY || len(streams) == 0 { // a terminal carries both streams
		return
	}
	for _, d := range []*destination{&r.stdout, &r.stderr} {
		used := slices.ContainsFunc(streams, func(s *stream) bool {
			to := r.destination(s.Stderr)
			return !s.records && (to == d || sameFile(to.file, d.file))
		})
		if d.file != nil && !used {
			d.stopWatching() // a poll would keep the pipe open
			_ = d.file.Close()
			d.file = nil
		}
	}
}

func (d *destination) stopWatching() {
	if d.unwatch != nil {
		d.unwatch()
		d.unwatch = nil
	}
}

func (r *Reader) passOn(stderr bool, text []byte) {
	d := r.destination(stderr)
	if d.file == nil || d.closed.Load() {
		return
	}
	err := WriteAll(d.file, text)
	switch {
	case err == nil:
	case platform.IsBrokenPipe(err):
		d.closed.Store(true)
		r.do(func() { r.hangUp(d) })
	default: // a full disk, say: the log still gets the output
		err = fmt.Errorf("pass on the command's output: %w", err)
		r.teeErr.CompareAndSwap(nil, &err)
	}
}

// hangUp closes the streams that lead to d. What they hold is logged.
func (r *Reader) hangUp(d *destination) {
	d.closed.Store(true)
	if r.options.OutliveTee {
		return
	}
	r.finish(slices.DeleteFunc(r.open(), func(s *stream) bool { return s.records || r.destination(s.Stderr) != d }))
}

// HungUp reports whether a reader of the Tee has closed its pipe.
func (r *Reader) HungUp() bool { return r.stdout.closed.Load() || r.stderr.closed.Load() }

// TeeError is the first write to the Tee that has failed, other than for a closed pipe.
func (r *Reader) TeeError() error {
	if err := r.teeErr.Load(); err != nil {
		return *err
	}
	return nil
}

// Show passes on text that the Python module has logged as a record.
func (src *source) Show(text []byte, stderr bool) {
	if src.reader.options.TTY { // it has bypassed the command's terminal, and ours is raw
		text = bytes.ReplaceAll(text, []byte("\n"), []byte("\r\n"))
	}
	src.reader.passOn(stderr, text)
}

// WriteAll writes to a file that another process may have made non-blocking.
func WriteAll(f *os.File, p []byte) error {
	for {
		n, err := f.Write(p)
		if !errors.Is(err, syscall.EAGAIN) {
			return err
		}
		p = p[n:]
		time.Sleep(time.Millisecond)
	}
}
