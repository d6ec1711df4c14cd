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
func (d *ingestStallDetector) check(nc *nats.Conn, subjects []string, last uint64) bool {
	now := time.Now()
	if last != d.lastSeq || d.storedAt.IsZero() {
		d.stop()
		d.lastSeq, d.storedAt = last, now
	}
	if now.Sub(d.storedAt) < sampleAfter || !nc.IsConnected() {
		return false
	}
	if d.hasSample() {
		d.unsubscribe()
		if now.Sub(d.lastSeenAt) > stallAfter {
			d.firstSeenAt = now
		}
		d.lastSeenAt = now
	}
	if d.sampleSubs == nil {
		d.subscribe(nc, subjects)
	}
	return d.lastSeenAt.Sub(d.firstSeenAt) >= stallAfter && now.Sub(d.lastSeenAt) <= stallAfter
}

func (d *ingestStallDetector) subscribe(nc *nats.Conn, subjects []string) {
	for _, subject := range subjects {
		if sub, err := nc.SubscribeSync(subject); err == nil {
			_ = sub.AutoUnsubscribe(1)
			d.sampleSubs = append(d.sampleSubs, sub)
		}
	}
}

func (d *ingestStallDetector) hasSample() bool {
	for _, sub := range d.sampleSubs {
		if n, _, _ := sub.Pending(); n > 0 {
			return true
		}
	}
	return false
}

func (d *ingestStallDetector) unsubscribe() {
	for _, sub := range d.sampleSubs {
		_ = sub.Unsubscribe()
	}
	d.sampleSubs = nil
}

// stop ends the sampling, and resets the state.
func (d *ingestStallDetector) stop() {
	d.unsubscribe()
	*d = ingestStallDetector{}
}
