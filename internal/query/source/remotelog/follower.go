package remotelog

import (
	"context"
	"time"

	"github.com/logbraid/logbraid/internal/query/remote"
)

// A caller is the read on whose behalf a call is made.
type caller struct {
	retryFor time.Duration
	ended    func() error // the call's context may not show that, since the job field's calls cannot be cancelled
}

type callerKey struct{}

// AsFollower returns the context for a follower's calls other than its Read, such as those for the job field. They then retry
// for retryFor, if that is longer than a question does, and until ctx ends.
func AsFollower(ctx context.Context, retryFor time.Duration) context.Context {
	if retryFor <= remote.QuestionRetry {
		return ctx
	}
	return context.WithValue(ctx, callerKey{}, caller{retryFor, ctx.Err})
}

func callerOf(ctx context.Context) caller {
	if follower, ok := ctx.Value(callerKey{}).(caller); ok {
		return follower
	}
	return caller{remote.QuestionRetry, func() error { return nil }}
}
