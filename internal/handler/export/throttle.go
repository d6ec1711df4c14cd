package export

import (
	"context"
	"errors"
	"time"
)

const (
	// minThrottleWait is the least time for which a request that a rate limit refuses is retried whole.
	minThrottleWait = time.Second

	// throttleHolds is how many such waits a throttleLimit lasts. If the size was to blame, finding that out again thus takes a
	// tenth of the time.
	throttleHolds = 10
)

// A throttleLimit bounds the size of requests after a rate limit has refused one. It expires, since the cause may have been other
// senders. The zero value is no limit.
type throttleLimit struct {
	bytes int
	until time.Time
}

// expire is called after an accepted request.
func (l *throttleLimit) expire() {
	if time.Now().After(l.until) {
		*l = throttleLimit{}
	}
}

func isThrottled(err error) bool {
	return asStatusError(err).Refill > 0 && !errors.Is(err, errRefusesAll)
}

// handleThrottling is called with the error of a request that a rate limit has refused, and returns the error of the attempt.
//
// A token bucket never admits a request that exceeds its burst size, and Loki's response is then the same as at any other time.
// So the size is blamed only if the request still fails once the bucket has had time to refill, right after a canary has passed.
// It is then halved until a part passes. No record is skipped: the bucket may also be empty because of other senders.
func (e *Exporter) handleThrottling(ctx context.Context, err error) error {
	b := &e.batch
	if b.throttledAt.IsZero() {
		b.throttledAt = time.Now()
	}
	b.suspectCount = 0 // they are sent again
	if time.Since(b.throttledAt) < e.throttleWait(err) || !e.canShrink() {
		return err
	}
	if e.sendCanary(ctx) != nil {
		return err
	}
	for {
		lines := b.lines[:e.fit(b.lines)]
		err = e.send(ctx, lines)
		if !isThrottled(err) || !e.canShrink() {
			return err
		}
		size := sizeOf(lines[:len(lines)-1]) // the last line may exceed the limit by any amount
		e.throttleLimit = throttleLimit{max(minBatchBytes, size/2), time.Now().Add(throttleHolds * e.throttleWait(err))}
	}
}

// throttleWait returns how long a request is retried whole. Close does not wait long, so without the shorter limit a series of
// short jobs would never get past the request.
func (e *Exporter) throttleWait(err error) time.Duration {
	wait := max(asStatusError(err).Refill, minThrottleWait)
	if _, closing := e.committedEnd(); closing {
		return min(wait, CloseIdleTimeout/2)
	}
	return wait
}

// canShrink reports whether a lower size limit would make the next request smaller.
func (e *Exporter) canShrink() bool {
	lines := e.batch.lines[:e.fit(e.batch.lines)]
	return sizeOf(lines[:len(lines)-1]) >= minBatchBytes
}
