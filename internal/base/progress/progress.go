// Package progress provides a timeout that expires only when progress stops, however long the whole wait takes.
package progress

import (
	"context"
	"time"
)

// Context returns a context that is canceled, with a [Stalled] cause, when count stops changing. It polls count from another
// goroutine at intervals of patience, so cancellation takes one to two intervals after the last change.
func Context(ctx context.Context, patience time.Duration, count func() uint64) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		ticker := time.NewTicker(patience)
		defer ticker.Stop()
		for before := count(); ; {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
			}
			now := count()
			if now == before {
				cancel(Stalled(patience))
			}
			before = now
		}
	}()
	return ctx, func() { cancel(nil) }
}

// Stalled is the error for a wait that made no progress for this duration. It matches context.DeadlineExceeded.
type Stalled time.Duration

func (s Stalled) Error() string { return "no progress for " + time.Duration(s).String() }

// Is makes errors.Is(err, context.DeadlineExceeded) true.
func (s Stalled) Is(target error) bool { return target == context.DeadlineExceeded }
