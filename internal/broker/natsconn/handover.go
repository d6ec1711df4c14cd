package natsconn

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"
)

const msgLost = "connection to NATS lost, reconnecting"

// handoverTime is how long a log directory may be between two masters before that is worth a warning.
const handoverTime = 10 * time.Second

// ExpectHandovers returns the diagnostics for a connection to a shared log directory, whose master changes whenever a job
// ends. The warnings of an outage's first seconds are logged at info. One that lasts is reported again.
func ExpectHandovers(log *slog.Logger) *slog.Logger {
	h := handovers{log.Handler(), new(atomic.Pointer[time.Time])}
	h.begin() // the first connection may fall into one
	return slog.New(h)
}

type handovers struct {
	slog.Handler
	began *atomic.Pointer[time.Time]
}

func (h handovers) begin() {
	now := time.Now()
	h.began.Store(&now)
}

func (h handovers) Handle(ctx context.Context, r slog.Record) error {
	if r.Message == msgLost {
		h.begin()
	}
	if r.Level == slog.LevelWarn && time.Since(*h.began.Load()) < handoverTime {
		r.Level = slog.LevelInfo
	}
	if !h.Enabled(ctx, r.Level) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}
