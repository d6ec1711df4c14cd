package source

import (
	"time"

	"github.com/nats-io/nats.go"
)

// ingestStallDetector detects a stream that stores nothing although workers are publishing, as when its server has reached a storage
// limit. Only the workers get those errors, so while the stream does not grow the collector samples its subjects. Owned by
// purgeLoop.
type ingestStallDetector struct {
	lastSeq     uint64    // the stream's last seq
	storedAt    time.Time // when that changed
	sampleSubs  []*nats.Subscription
	firstSeenAt time.Time // when a message was first seen since then
	lastSeenAt  time.Time
}

// sampleAfter is how long the stream must be idle before sampling starts, so that a busy one is never sampled.
const sampleAfter = 3 * time.Second

// check reports whether messages have been published but not stored for stallAfter. It is called at least once a second.
func (r *ingestStallDetector) check(nc *nats.Conn, subjects []string, last uint64) bool {
	now := time.Now()
	if last != r.lastSeq || r.storedAt.IsZero() {
		r.stop()
		r.lastSeq, r.storedAt = last, now
	}
	if now.Sub(r.storedAt) < sampleAfter || !nc.IsConnected() {
		return false
	}
	if r.hasSample() {
		r.unsubscribe()
		if now.Sub(r.lastSeenAt) > stallAfter {
			r.firstSeenAt = now
		}
		r.lastSeenAt = now
	}
	if r.sampleSubs == nil {
		r.subscribe(nc, subjects)
	}
	return r.lastSeenAt.Sub(r.firstSeenAt) >= stallAfter && now.Sub(r.lastSeenAt) <= stallAfter
}

func (r *ingestStallDetector) subscribe(nc *nats.Conn, subjects []string) {
	for _, subject := range subjects {
		if sub, err := nc.SubscribeSync(subject); err == nil {
			_ = sub.AutoUnsubscribe(1)
			r.sampleSubs = append(r.sampleSubs, sub)
		}
	}
}

func (r *ingestStallDetector) hasSample() bool {
	for _, sub := range r.sampleSubs {
		if n, _, _ := sub.Pending(); n > 0 {
			return true
		}
	}
	return false
}

func (r *ingestStallDetector) unsubscribe() {
	for _, sub := range r.sampleSubs {
		_ = sub.Unsubscribe()
	}
	r.sampleSubs = nil
}

// stop ends the sampling, and resets the state.
func (r *ingestStallDetector) stop() {
	r.unsubscribe()
	*r = ingestStallDetector{}
}
