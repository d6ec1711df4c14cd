package source

import (
	"time"

	"github.com/nats-io/nats.go"
)

// refusals detects a stream that stores nothing although workers are publishing, as when its server has reached a storage
// limit. Only the workers get those errors, so while the stream does not grow the collector samples its subjects. Owned by
// purgeLoop.
type refusals struct {
	last    uint64    // the stream's last seq
	stored  time.Time // when that changed
	samples []*nats.Subscription
	first   time.Time // when a message was first seen since then
	latest  time.Time
}

// sampleAfter is how long the stream must be idle before sampling starts, so that a busy one is never sampled.
const sampleAfter = 3 * time.Second

// check reports whether messages have been published but not stored for stallAfter. It is called at least once a second.
func (r *refusals) check(nc *nats.Conn, subjects []string, last uint64) bool {
	now := time.Now()
	if last != r.last || r.stored.IsZero() {
		r.stop()
		r.last, r.stored = last, now
	}
	if now.Sub(r.stored) < sampleAfter || !nc.IsConnected() {
		return false
	}
	if r.seen() {
		r.unsubscribe()
		if now.Sub(r.latest) > stallAfter {
			r.first = now
		}
		r.latest = now
	}
	if r.samples == nil {
		r.subscribe(nc, subjects)
	}
	return r.latest.Sub(r.first) >= stallAfter && now.Sub(r.latest) <= stallAfter
}

func (r *refusals) subscribe(nc *nats.Conn, subjects []string) {
	for _, subject := range subjects {
		if sub, err := nc.SubscribeSync(subject); err == nil {
			_ = sub.AutoUnsubscribe(1)
			r.samples = append(r.samples, sub)
		}
	}
}

func (r *refusals) seen() bool {
	for _, sub := range r.samples {
		if n, _, _ := sub.Pending(); n > 0 {
			return true
		}
	}
	return false
}

func (r *refusals) unsubscribe() {
	for _, sub := range r.samples {
		_ = sub.Unsubscribe()
	}
	r.samples = nil
}

// stop ends the sampling, and resets the state.
func (r *refusals) stop() {
	r.unsubscribe()
	*r = refusals{}
}
