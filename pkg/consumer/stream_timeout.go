package consumer

import (
	"context"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/awake"
	"github.com/logbraid/logbraid/internal/base/backoff"
)

// A stream consumer works on links as slow as 50 kB/s, provided that the slow link is its own connection, and not one
// between two servers. At that rate, messages of 1 MiB need a write_deadline of 30 seconds for each stream that is read.
// The shipped nats.conf and an embedded master allow 2 seconds.

// Replies and heartbeats share the connection with the messages, and one message of 1 MiB takes 21 seconds at 50 kB/s. A
// ping distinguishes a late reply from a missing one: its pong arrives after everything that the server had sent before.

const (
	// A link is congested if a pong takes longer than congestionInterval, while at least congestionBytes arrive. That is
	// more than the replies alone amount to.
	congestionInterval = 500 * time.Millisecond
	congestionBytes    = 8 << 10
	// maxCongestedWait bounds a wait on a link that stays congested.
	maxCongestedWait = 5 * time.Minute
)

// ping returns a channel that is closed when the pong arrives, the connection is lost or ctx ends.
func ping(ctx context.Context, nc *nats.Conn) <-chan struct{} {
	ctx, cancel := context.WithTimeout(ctx, maxCongestedWait)
	go func() {
		defer cancel()
		if nc.IsConnected() {
			_ = nc.FlushWithContext(ctx) // after a failure, too, nothing more is on its way
		}
	}()
	return ctx.Done()
}

// withTimeout is context.WithTimeout for requests to the server. The timeout restarts while the link is congested.
//
// On such a link Commit, Close and the end of a durable consumer's loop wait for the messages in transit, and a kill
// repeats a few messages. A group's message that is in transit for longer than ackWait may be redelivered.
// A ping cannot detect a message that is still in transit between two servers.
func (s *streamSource) withTimeout(parent context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	bounded, release := context.WithTimeout(parent, maxCongestedWait) // without a deadline, nats.go would add its own
	ctx, expire, cancel := awake.WithExpiry(bounded)
	go func() {
		if s.awaitTimeout(bounded, timeout) {
			expire()
		}
	}()
	return ctx, func() {
		release()
		cancel()
	}
}

// awaitTimeout waits until timeout has passed without congestion. It returns false if ctx ends first.
func (s *streamSource) awaitTimeout(ctx context.Context, timeout time.Duration) (expired bool) {
	var pong <-chan struct{} // nil in the first interval, in which most requests end
	left := timeout
	for left > 0 {
		before := s.receivedBytes.Load()
		if !backoff.Wait(ctx, congestionInterval) {
			return false
		}
		left -= congestionInterval
		switch {
		case pong == nil || isClosed(pong):
			pong = ping(ctx, s.nc)
		case s.receivedBytes.Load()-before >= congestionBytes: // the pong is late because other data is arriving
			left = timeout
		}
	}
	return true
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
