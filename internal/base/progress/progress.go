// Package progress ends a wait when there is no progress any more, however long it has lasted.
package progress

import (
	"context"
	"time"
)

// Context returns a context that ends when count has not grown for as long as patience. The cause is a [Stalled].
// count is called by another goroutine.
func Context(ctx context.Context, patience time.Duration, count func() uint64) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		look := time.NewTicker(patience)
		defer look.Stop()
		for before := count(); ; {
			select {
			case <-ctx.Done():
				return
			case <-look.C:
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

// Stalled is how long there was no progress. It counts as context.DeadlineExceeded.
type Stalled time.Duration

func (s Stalled) Error() string { return "no progress for " + time.Duration(s).String() }

// Is makes errors.Is(err, context.DeadlineExceeded) true.
func (s Stalled) Is(target error) bool { return target == context.DeadlineExceeded }
