package publisher

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
)

// ackSimulator simulates a ring and its sender for a Flush. One record is admitted. It is acknowledged during call number at of
// progress, counting from 1: after the progress is read if after is set, otherwise before.
type ackSimulator struct {
	flushes  flushWaiters
	released uint64
	calls    int
	at       int
	after    bool
}

func (s *ackSimulator) progress() (admitted, released uint64) {
	s.calls++
	if s.calls == s.at && !s.after {
		s.acknowledge()
	}
	released = s.released
	if s.calls == s.at && s.after {
		s.acknowledge()
	}
	return 1, released
}

// acknowledge does what the sender does, in the same order; see sendLoop.sendBatch.
func (s *ackSimulator) acknowledge() {
	s.released = 1
	if s.flushes.count.Load() > 0 {
		s.flushes.notify()
	}
}

// The last acknowledgement ends a Flush, whenever it arrives. If it were missed, the call would block forever, and synctest
// would fail the test.
func TestFlushMissesNoAcknowledgement(t *testing.T) {
	for _, c := range []struct {
		name  string
		at    int
		after bool
	}{
		{"before the first look", 1, false},
		{"between the look and the registration", 1, true},
		{"between the registration and the second look", 2, false},
		{"behind the second look", 2, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &ackSimulator{at: c.at, after: c.after}
				s.flushes.next = make(chan struct{})
				left, err := s.flushes.wait(t.Context(), make(chan struct{}), func() {}, s.progress)
				if left != 0 || err != nil {
					t.Errorf("left %d, %v; want 0 and no error", left, err)
				}
				if n := s.flushes.count.Load(); n != 0 {
					t.Errorf("got %d calls still registered, want 0", n)
				}
			})
		})
	}
}

// An acknowledgement that arrives just as the wait ends counts.
func TestFlushCountsAckAtCancellation(t *testing.T) {
	cause := errors.New("the test's")
	canceled, cancel := context.WithCancelCause(context.Background())
	cancel(cause)
	closed := make(chan struct{})
	close(closed)
	for _, c := range []struct {
		name  string
		ctx   context.Context
		ended chan struct{}
		at    int
		left  uint64
		cause error
	}{
		{"canceled", canceled, nil, 0, 1, cause},
		{"closed", context.Background(), closed, 0, 1, ErrClosed},
		{"canceled, acknowledged", canceled, nil, 3, 0, nil},
		{"closed, acknowledged", context.Background(), closed, 3, 0, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := &ackSimulator{at: c.at}
			s.flushes.next = make(chan struct{})
			left, err := s.flushes.wait(c.ctx, c.ended, func() {}, s.progress)
			if left != c.left || !errors.Is(err, c.cause) || c.cause == nil && err != nil {
				t.Errorf("left %d, %v; want %d, %v", left, err, c.left, c.cause)
			}
			if s.flushes.count.Load() != 0 {
				t.Errorf("got %v calls still registered, want 0", s.flushes.count.Load())
			}
		})
	}
}
