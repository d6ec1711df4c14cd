package collector

import (
	"context"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
)

// FlushConsole waits until the console handlers have printed every record that was committed before the call, or until ctx
// ends. A program that embeds the collector should call it before it exits.
func (c *Collector) FlushConsole(ctx context.Context) error {
	for _, h := range c.writer.router.handlers {
		console, ok := h.(*console)
		if !ok {
			continue
		}
		printed, until := console.progress()
		pause := backoff.Backoff{First: 20 * time.Microsecond, Max: 10 * time.Millisecond}
		for printed < until {
			if !backoff.Wait(ctx, pause.Next()) {
				return context.Cause(ctx)
			}
			printed, _ = console.progress()
		}
	}
	return nil
}

// progress counts the bytes that were delivered, and those that were taken.
func (o *asyncHandler) progress() (delivered, taken uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.counts.Bytes, o.counts.Bytes + uint64(o.bytes)
}
