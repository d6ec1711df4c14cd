package natsconn

import (
	"time"

	"github.com/nats-io/nats.go"
)

const (
	minRetryDelay = 2 * time.Second
	maxRetryDelay = 5 * time.Minute
)

// RetryDelay returns the pause between two checks for a corrected server setting. The server announces no correction, and
// logs each violation, so the pause is a quarter of the time since the setting was found wrong.
func RetryDelay(wrongSince time.Time) time.Duration {
	return min(max(time.Since(wrongSince)/4, minRetryDelay), maxRetryDelay)
}

// sleep waits for d, and reports whether the connection is still open.
func (e *eventHandler) sleep(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-e.done:
		return false
	}
}

// eventsOf returns the event handler of a connection from [Connect], and nil for any other.
func eventsOf(nc *nats.Conn) *eventHandler {
	if d, ok := nc.Opts.CustomDialer.(*dialer); ok {
		return d.events
	}
	return nil
}
