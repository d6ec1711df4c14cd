package publisher

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/base/progress"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
)

// leftovers delivers what dead workers have left in the buffer directory, beside the publisher's own
// records: at its start, and then twice a minute. Whose they are does not matter: a container that is created anew has a new name, and nobody
// comes back for the old one. Where an embedded master runs, that is the master's business.
type leftovers struct {
	progress atomic.Uint64 // goes up with each acknowledgement
	timeout  time.Duration
	diag     *slog.Logger
	stop     context.CancelFunc
	done     chan struct{}
	failure  string // that was reported last
}

// leftoversTimeout is how long Close waits without an acknowledgement for what others have left: what
// the next answer takes when one was lost. A file that nobody takes any more must not hold up every end
// of every run.
const leftoversTimeout = 2 * time.Second

func (l *leftovers) start(cfg Config, to sender.Target, closing <-chan struct{}) {
	l.timeout, l.diag, l.done = cmp.Or(cfg.drain, leftoversTimeout), cfg.Diagnostics, make(chan struct{})
	ctx, cancel := context.WithCancel(context.Background())
	l.stop = cancel
	go func() {
		defer close(l.done)
		if cfg.BufferDir == "" || natsconn.HasMaster(cfg.NATS) {
			return
		}
		drain := sender.DrainConfig{Dir: cfg.BufferDir, Target: to, Progress: &l.progress}
		for {
			living := l.deliver(ctx, drain)
			drain.Diagnostics = slog.New(slog.DiscardHandler) // deliver reports what is new
			// Together, the workers of a directory look once a second at most.
			pause := cmp.Or(cfg.scanEvery, max(ring.Lease/2, time.Duration(living)*time.Second))
			select {
			case <-time.After(pause):
			case <-closing:
				return
			}
		}
	}()
}

// deliver returns the number of files whose owner lives, or may yet turn out to be dead.
func (l *leftovers) deliver(ctx context.Context, cfg sender.DrainConfig) (living int) {
	report, err := sender.Drain(ctx, cfg)
	for _, run := range report.Runs {
		l.diag.Info("delivered a dead worker's buffer", "worker", run.Worker, "run", run.Run, "records", run.Sent, "crash", run.Crash)
	}
	var kept *sender.KeptError
	switch {
	case errors.As(err, &kept) && ctx.Err() != nil:
		l.diag.Warn("a dead worker's buffer is kept for the next start", "records", kept.Records, "file", kept.Path)
	case err != nil && ctx.Err() == nil && err.Error() != l.failure:
		l.failure = err.Error()
		l.diag.Error("deliver the buffers of dead workers", "error", err)
	}
	return report.InUse
}

// await lets the delivery go on in Close's time, until abort is closed: a worker that is shorter than the
// delivery of what others have left would never come to the end of it, however often it is started.
func (l *leftovers) await(abort <-chan struct{}) {
	ctx, cancel := progress.Context(context.Background(), l.timeout, l.progress.Load)
	defer cancel()
	select {
	case <-l.done:
	case <-abort:
	case <-ctx.Done():
	}
	l.stop()
	<-l.done
}
