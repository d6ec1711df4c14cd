// Package outagelog reports the end of an outage to a logger that has got a warning of it.
//
// Diagnostics usually show only warnings. The end must be shown too, but it is no warning: where standard error is logged,
// that would raise an alert. So it has the level info, and is passed to every handler that takes warnings.
package outagelog

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"
)

// DurationKey is the attribute by which an end is recognised. Its value is the time since the first warning.
const DurationKey = "outage_lasted"

type warningKey struct{}

// Warning returns the context with which to log a warning or an error that [Tracker.End] will resolve.
func Warning() context.Context { return context.WithValue(context.Background(), warningKey{}, true) }

// A Tracker knows whether a warning of an outage has been logged since the last end. It is safe for concurrent use.
type Tracker struct {
	log      *slog.Logger
	warnedAt atomic.Pointer[time.Time]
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
	LogEnd(t.log, msg, append(attrs, slog.String(DurationKey, lasted.String()))...)
}

// LogEnd logs an end that a Tracker has produced, such as one of another process.
func LogEnd(log *slog.Logger, msg string, attrs ...slog.Attr) {
	ctx := context.Background()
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
	err := w.Handler.Handle(ctx, r)
	if r.Level >= slog.LevelWarn && ctx.Value(warningKey{}) != nil {
		at := r.Time
		w.tracker.warnedAt.CompareAndSwap(nil, &at)
	}
	return err
}

func (w watcher) WithAttrs(attrs []slog.Attr) slog.Handler {
	return watcher{w.Handler.WithAttrs(attrs), w.tracker}
}

func (w watcher) WithGroup(name string) slog.Handler {
	return watcher{w.Handler.WithGroup(name), w.tracker}
}
