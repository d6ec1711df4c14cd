//go:build !linux

package output

import (
	"errors"
	"os"
	"time"
)

// A watcher has one goroutine per stream, which waits until the stream is readable. Only next reads, so every byte is either
// in the kernel, where pending counts it, or with the Reader. Any goroutine may call add and wake.
type watcher struct {
	ready chan *stream
	woken chan struct{}
	buf   []byte
}

// watchState is the watcher's part of a stream.
type watchState struct {
	input    *input
	readDone chan struct{} // signalled after each read, to make the goroutine wait again
	removed  chan struct{}
}

// unreadBytes returns an upper bound on the number of unread bytes, or 0 if there are none.
func (s *stream) unreadBytes() int { return s.input.unreadBytes() }

func newWatcher() (*watcher, error) {
	return &watcher{ready: make(chan *stream), woken: make(chan struct{}, 1), buf: make([]byte, 64<<10)}, nil
}

func (w *watcher) add(s *stream) (err error) {
	s.input, err = newInput(s.ReadEnd)
	if err != nil {
		return err
	}
	s.readDone, s.removed = make(chan struct{}, 1), make(chan struct{})
	go func() {
		for {
			s.input.waitReadable()
			select {
			case w.ready <- s:
				<-s.readDone
			case <-s.removed:
				return
			}
		}
	}()
	return nil
}

func (w *watcher) remove(s *stream) {
	close(s.removed)
	s.input.close()
}

// cutOff does nothing, because only Linux can reopen a pipe. A write between the last read and remove is therefore lost.
// On Windows the Python module's records have their own pipe, which stays open when a reader of the Tee exits.
func (w *watcher) cutOff(*stream) []byte { return nil }

// next returns the next chunk, or an empty one at the deadline. A zero deadline means none.
func (w *watcher) next(deadline time.Time) chunk {
	var timeout <-chan time.Time
	if !deadline.IsZero() {
		timeout = time.After(time.Until(deadline))
	}
	select {
	case s := <-w.ready:
		return w.read(s)
	case <-timeout:
	case <-w.woken:
	}
	return chunk{}
}

func (w *watcher) read(s *stream) chunk {
	defer func() { s.readDone <- struct{}{} }()
	select {
	case <-s.removed:
		return chunk{}
	default:
	}
	n, err := s.input.read(w.buf)
	return chunk{stream: s, pid: s.pid, data: w.buf[:n], err: err}
}

// wake makes next return.
func (w *watcher) wake() {
	select {
	case w.woken <- struct{}{}:
	default:
	}
}

func (w *watcher) close() {}

func passCredSocketPair() (r, w *os.File, err error) { return nil, nil, errors.ErrUnsupported }
