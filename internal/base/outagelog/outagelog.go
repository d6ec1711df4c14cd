// Package outagelog reports the end of an outage to a logger that has got a warning of it, and lets the default diagnostics omit
// the warnings that repeat a cause.
//
// Diagnostics usually show only warnings. The end must be shown too, but it is no warning: where standard error is logged,
// that would raise an alert. So it has the level info, and is passed to every handler that takes warnings.
package outagelog

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
)

// DurationKey is the attribute by which an end is recognised. Its value is the time since the first warning.
const DurationKey = "outage_lasted"

// Unreachable is the cause, in a diagnostics.Note, of every warning that the server does not answer.
const Unreachable = "unreachable"

// remindAfter is how long the default diagnostics omit a cause that they have shown in the same outage.
const remindAfter = 5 * time.Minute

type warningKey struct{}

// Warning returns the context with which to log a warning or an error that [Tracker.End] will resolve.
func Warning() context.Context { return context.WithValue(context.Background(), warningKey{}, true) }

// A Tracker knows whether a warning of an outage has been logged since the last end. It is safe for concurrent use.
type Tracker struct {
	// OtherReportsUnreachable, if not nil, reports whether another process warns the same user of an unreachable server. Set it
	// before the first warning.
	OtherReportsUnreachable func() bool

	log      *slog.Logger
	warnedAt atomic.Pointer[time.Time]

	mu      sync.Mutex
	shownAt map[string]time.Time // the causes that the default diagnostics have shown since the last end
}

// NewTracker returns a Tracker that logs to log.
func NewTracker(log *slog.Logger) *Tracker { return &Tracker{log: log} }

// Logger returns the logger for the warnings. It passes on every record. A warning that a handler in front of it has lowered
// to info does not count.
func (t *Tracker) Logger() *slog.Logger { return slog.New(watcher{t.log.Handler(), t}) }

// End logs msg if there has been a warning since the last call. Otherwise it costs one atomic load.
func (t *Tracker) End(msg string, attrs ...slog.Attr) {
	warnedAt := t.warnedAt.Load()
	if warnedAt == nil || !t.warnedAt.CompareAndSwap(warnedAt, nil) {
		return
	}
	lasted := time.Since(*warnedAt).Round(time.Millisecond)
	t.mu.Lock()
	note := diagnostics.Note{Omit: t.shownAt == nil}
	t.shownAt = nil
	t.mu.Unlock()
	LogEnd(note.In(context.Background()), t.log, msg, append(attrs, slog.String(DurationKey, lasted.String()))...)
}

// admit reports whether the default diagnostics are to show a warning with that cause. They show every one that has none.
func (t *Tracker) admit(cause string) bool {
	if cause == Unreachable && t.OtherReportsUnreachable != nil && t.OtherReportsUnreachable() {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.shownAt, func(_ string, at time.Time) bool { return time.Since(at) >= remindAfter })
	if _, repeated := t.shownAt[cause]; repeated && cause != "" {
		return false
	}
	if t.shownAt == nil {
		t.shownAt = map[string]time.Time{}
	}
	t.shownAt[cause] = time.Now()
	return true
}

// LogEnd logs an end that a Tracker has produced, such as one of another process.
func LogEnd(ctx context.Context, log *slog.Logger, msg string, attrs ...slog.Attr) {
	if !log.Enabled(ctx, slog.LevelWarn) {
		return
	}
	r := slog.NewRecord(time.Now(), slog.LevelInfo, msg, 0)
	r.AddAttrs(attrs...)
	_ = log.Handler().Handle(ctx, r) // as slog.Logger does
}

type watcher struct {
	slog.Handler
	tracker *Tracker
}

func (w watcher) Handle(ctx context.Context, r slog.Record) error {
	if r.Level < slog.LevelWarn || ctx.Value(warningKey{}) == nil {
		return w.Handler.Handle(ctx, r)
	}
	note := diagnostics.NoteOf(ctx)
	note.Omit = note.Omit || !w.tracker.admit(note.Cause)
	err := w.Handler.Handle(note.In(ctx), r)
	w.tracker.warnedAt.CompareAndSwap(nil, &r.Time)
	return err
}

func (w watcher) WithAttrs(attrs []slog.Attr) slog.Handler {
	return watcher{w.Handler.WithAttrs(attrs), w.tracker}
}

func (w watcher) WithGroup(name string) slog.Handler {
	return watcher{w.Handler.WithGroup(name), w.tracker}
}
