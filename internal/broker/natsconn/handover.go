package natsconn

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"
)

const msgLost = "connection to NATS lost, reconnecting"

// handoverTime is how long a log directory may be without a master before that is logged as a warning.
const handoverTime = 10 * time.Second

// ExpectHandovers wraps the diagnostics logger of a connection to a shared log directory, whose master changes whenever a
// job ends. Warnings in the first handoverTime of an outage are lowered to info. A longer outage still produces a warning,
// because a persistent failure is logged repeatedly.
func ExpectHandovers(log *slog.Logger) *slog.Logger {
	h := handovers{log.Handler(), new(atomic.Pointer[time.Time])}
	h.begin() // the first connection attempt may happen during a handover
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
