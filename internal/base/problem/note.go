package problem

import "context"

type noteKey struct{}

// AsNote returns the context for logging a message that describes the set-up, not a mistake of the caller. The Python module
// prints such a message, whereas it may raise any other warning as an exception.
func AsNote(ctx context.Context) context.Context { return context.WithValue(ctx, noteKey{}, true) }

// IsNote reports whether ctx is from [AsNote].
func IsNote(ctx context.Context) bool { return ctx.Value(noteKey{}) != nil }
