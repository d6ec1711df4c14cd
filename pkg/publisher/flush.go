package publisher

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// flushes are the calls that wait for acknowledgements.
type flushes struct {
	n    atomic.Int64 // of them; spares the sender the lock while nobody waits
	mu   sync.Mutex
	next chan struct{} // closed at the next acknowledgement
}

// progressed wakes the calls, each of which sees whether it has waited for this acknowledgement.
func (f *flushes) progressed() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.next != nil {
		close(f.next)
		f.next = nil
	}
}

func (f *flushes) progress() <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.next == nil {
		f.next = make(chan struct{})
	}
	return f.next
}

// Flush waits until everything that was accepted before the call is acknowledged, and returns nil only
// then. Otherwise, or if the collector has rejected any record of this run, it returns an
// [*UnackedError]. In single-process mode there is nothing to wait for.
func (p *Publisher) Flush(ctx context.Context) error {
	if p.closed.Load() && p.shared.users.Load() == 0 {
		return ErrClosed
	}
	p = p.current()
	if p.console != nil {
		return nil
	}
	return p.unacked(p.flushes.wait(ctx, p.done, p.wakeSender, p.ring.Progress))
}

func (p *Publisher) unacked(left uint64, cause error) error {
	err := &UnackedError{Records: left, Rejected: p.ring.Rejected()}
	switch {
	case left > 0:
		err.cause = cause
		if p.ring.Durable() {
			err.Kept = p.ring.Path()
		}
		if refusal := p.sender.Refusal(); refusal != nil && cause != nil {
			err.cause = fmt.Errorf("%w: %w", cause, refusal)
		} else if refusal != nil {
			err.cause = refusal
		}
	case err.Rejected == 0:
		return nil
	}
	return err
}

// flushNow is Flush for a process that may be about to end.
func (p *Publisher) flushNow() {
	p = p.current()
	if p.closed.Load() {
		return
	}
	ctx, cancel := p.exitFlushContext()
	defer cancel()
	if err := p.Flush(ctx); err != nil {
		p.cfg.Diagnostics.Error("flush before the process ends", "error", err)
		p.rescue()
	}
}

// exitFlushContext bounds the flush of a process that may be about to end. The time is spent once in an
// outage: a program that goes on after a fatal record must not stand still at each of them.
func (p *Publisher) exitFlushContext() (context.Context, context.CancelFunc) {
	exitFlushTimeout := p.exitFlushTimeout()
	if p.longOutage.Load() {
		exitFlushTimeout = 0
	}
	return context.WithTimeout(context.Background(), exitFlushTimeout)
}

func (p *Publisher) exitFlushTimeout() time.Duration {
	if p.cfg.Overflow == overflowShed {
		return min(shedFlushTimeout, p.cfg.CloseTimeout)
	}
	return p.cfg.CloseTimeout
}

// shedFlushTimeout is for programs that would rather lose records than wait: a collector that is there
// answers within it.
const shedFlushTimeout = time.Second

// onNoAck is told how long the sender has been waiting for an answer.
func (p *Publisher) onNoAck(since time.Duration) {
	p.longOutage.Store(since >= p.exitFlushTimeout())
	if !p.cfg.natsURLOnly || since < noCollectorAfter {
		return
	}
	if _, released := p.ring.Progress(); released == 0 && !p.warned.Swap(true) {
		p.cfg.Diagnostics.Warn("no collector answers at NATS_URL, so records are only buffered: " +
			"set LOGBRAID_NATS_URL to the log's server, or unset NATS_URL to log to standard error")
	}
}

// noCollectorAfter is how long the server of NATS_URL may be without an answer before it is taken for the program's own.
const noCollectorAfter = time.Second

// wait returns when everything that is admitted now was released, or how much was
// not, and why it waits no longer. progress tells what the buffer has admitted and
// released; hurry has the sender look who waits; ended is closed when it has ended.
func (f *flushes) wait(ctx context.Context, ended <-chan struct{}, wakeSender func(), progress func() (admitted, released uint64)) (left uint64, cause error) {
	f.n.Add(1)
	defer f.n.Add(-1)
	until, _ := progress()
	for cause == nil {
		// First the channel, then the look: the sender releases first and then closes the channel, so no
		// acknowledgement comes in between, which may be the last for a long time.
		next := f.progress()
		if _, released := progress(); released >= until {
			return 0, nil
		}
		wakeSender()
		select {
		case <-next:
		case <-ctx.Done():
			cause = context.Cause(ctx)
		case <-ended: // closed meanwhile
			cause = ErrClosed
		}
	}
	if _, released := progress(); released < until {
		return until - released, cause
	}
	return 0, nil
}

// ErrClosed comes from every call after Close.
var ErrClosed = errors.New("publisher is closed")

// UnackedError comes from Flush and Close when not every record was acknowledged. It wraps the
// context's error if that ended the wait.
type UnackedError struct {
	// Records is how many of those that the call was to deliver nobody has
	// acknowledged. They may have arrived all the same.
	Records uint64
	// Rejected is how many records of this run the collector has refused for ever. They are
	// not in the log, which tells how many there were; see also [Publisher.Stats].
	Rejected uint64
	// Kept is the buffer file that still holds the Records, for the next publisher that starts in
	// its directory. Empty: they are in memory, and Close has written them to Config.Console.
	Kept string

	cause error
}

func (e *UnackedError) Error() string {
	s := fmt.Sprintf("deliver records: %d not acknowledged, %d rejected by the collector", e.Records, e.Rejected)
	if e.Kept != "" {
		s += ", kept in " + e.Kept
	}
	if e.cause != nil {
		s += ": " + e.cause.Error()
	}
	return s
}

// Unwrap gives the error of the context that ended the wait.
func (e *UnackedError) Unwrap() error { return e.cause }
