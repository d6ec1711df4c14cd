//go:build !linux

package output

import (
	"errors"
	"os"
	"slices"
	"sync/atomic"
	"time"
)

// A watcher reads each stream in a goroutine. add and wake are for any goroutine.
type watcher struct {
	chunks chan chunk
	woken  chan struct{}
}

// watched is the watcher's part of a stream.
type watched struct {
	ahead   atomic.Int64 // bytes that were read and not taken
	removed chan struct{}
}

// pending returns how many bytes wait to be read at most, and 0 if none are known to.
func (s *stream) pending() int {
	if n := s.ahead.Load(); n > 0 {
		return int(n) + kernelHolds
	}
	return 0
}

func newWatcher() (*watcher, error) {
	return &watcher{chunks: make(chan chunk), woken: make(chan struct{}, 1)}, nil
}

func (w *watcher) add(s *stream) error {
	s.removed = make(chan struct{})
	go func() {
		buf := make([]byte, 64<<10)
		for err := error(nil); err == nil; {
			var n int
			n, err = s.File.Read(buf)
			s.ahead.Add(int64(n))
			select {
			case w.chunks <- chunk{s, s.pid, slices.Clone(buf[:n]), err}:
			case <-s.removed:
				return
			}
		}
	}()
	return nil
}

func (w *watcher) remove(s *stream) {
	close(s.removed)
	_ = s.File.Close()
}

// next returns the next chunk, or an empty one by the deadline, unless that is zero.
func (w *watcher) next(deadline time.Time) chunk {
	var timeout <-chan time.Time
	if !deadline.IsZero() {
		timeout = time.After(time.Until(deadline))
	}
	select {
	case c := <-w.chunks:
		select {
		case <-c.from.removed:
		default:
			c.from.ahead.Add(-int64(len(c.data)))
			return c
		}
	case <-timeout:
	case <-w.woken:
	}
	return chunk{}
}

// wake makes next return.
func (w *watcher) wake() {
	select {
	case w.woken <- struct{}{}:
	default:
	}
}

func (w *watcher) close() {}

func credentialSockets() (r, w *os.File, err error) { return nil, nil, errors.ErrUnsupported }
