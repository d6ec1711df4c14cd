package sim

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/pkg/collector"
)

func TestCollectorCloseWithEndedContext(t *testing.T) {
	cancelled := func(cause error) context.Context {
		ctx, cancel := context.WithCancelCause(context.Background())
		cancel(cause)
		return ctx
	}
	timedOut := func(cause error) context.Context {
		ctx, cancel := context.WithTimeoutCause(context.Background(), 0, cause)
		cancel()
		return ctx
	}
	const consoleWait = 100 * time.Millisecond // what any Close gives the handlers
	for name, c := range map[string]struct {
		ctx       context.Context
		flushTime time.Duration // of the handler
		wantWait  time.Duration
	}{
		"signal":                  {cancelled(errors.New("interrupt signal received")), 4 * time.Second, 4 * time.Second},
		"signal, blocked handler": {cancelled(nil), 30 * time.Second, 5 * time.Second},
		"deadline":                {timedOut(nil), time.Second, consoleWait},
		"deadline with a cause":   {timedOut(errors.New("too slow")), time.Second, consoleWait},
		"timeout of a command":    {cancelled(backoff.StallError(time.Second)), time.Second, consoleWait},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, "direct", "", func(w *world) {
				var flushed atomic.Bool
				w.reconfigure(func(cfg *collector.Config) {
					cfg.Extra = []collector.UserHandler{{
						Name:   "db",
						Handle: func(collector.Lines) error { return nil },
						Close: func() error {
							time.Sleep(c.flushTime)
							flushed.Store(true)
							return nil
						},
					}}
				})
				running := w.collector
				w.collector = nil

				began := time.Now()
				err := running.Close(c.ctx)
				if got := time.Since(began); got < c.wantWait || got > c.wantWait+2*consoleWait {
					w.Errorf("Close took %v, want %v", got, c.wantWait)
				}
				if want := c.flushTime <= c.wantWait; flushed.Load() != want || (err == nil) != want {
					w.Errorf("got flushed %t and the error %v, want flushed %t, and otherwise an error", flushed.Load(), err, want)
				}
			})
		})
	}
}
