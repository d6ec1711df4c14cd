package publisher

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/platform"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/store/ring"
)

// Close delivers the buffered records, ends the run at the collector, and stops the publisher. It also delivers the
// buffers of dead workers in BufferDir, as long as that makes progress. Records logged after the call go to
// Config.Console, and Flush returns ErrClosed; but see [FromEnv] for a publisher with several users.
//
// If ctx ends before everything is acknowledged, or the collector has rejected a record of this run, Close returns an
// [*UnackedError]. The next publisher with this BufferDir delivers the remaining records; without a BufferDir they go
// to Config.Console. If ctx has no deadline, or has ended before the call (as after a signal), Close times out after
// CloseTimeout without an acknowledgement. A second call waits for the first and returns the same result.
//
// If the server is unreachable, a worker whose running master will deliver its buffer file times out at once.
//
// When deferred directly, as in "defer pub.Close(ctx)", Close also logs a panic of the deferring function, with its
// stack, and then re-panics.
func (p *Publisher) Close(ctx context.Context) error {
	if v := recover(); v != nil {
		p.logPanic(v)
		defer panic(v)
	}
	if !p.cfg.stderrLogged {
		blameUnwinding()
	}
	return p.release(ctx)
}

func (p *Publisher) closeContext(ctx context.Context) (context.Context, context.CancelFunc) {
	if ctx.Err() != nil {
		ctx = context.WithoutCancel(ctx)
	}
	if _, bounded := ctx.Deadline(); bounded {
		return p.cancelIfMasterDelivers(ctx, func() {})
	}
	return p.cancelIfMasterDelivers(backoff.UntilStalled(ctx, p.cfg.CloseTimeout, p.deliveredCount))
}

// cancelIfMasterDelivers ends a wait early if the server is unreachable and the master will deliver the buffer. Otherwise
// an outage would cost a job one timeout for each worker. A master's own server is only away during a takeover, which is
// worth the wait.
func (p *Publisher) cancelIfMasterDelivers(ctx context.Context, stop context.CancelFunc) (context.Context, context.CancelFunc) {
	if p.cfg.masterPID == 0 || p.console != nil || natsconn.HasMaster(p.cfg.NATS) {
		return ctx, stop
	}
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		for up := true; up; up = p.connected.Load() {
			if !backoff.Wait(ctx, 10*time.Millisecond) {
				return
			}
		}
		// The publisher's connection may be starting, or pausing between attempts. A new one tries every server now.
		probe, err := natsconn.Connect(p.cfg.NATS, slog.New(slog.DiscardHandler), natsconn.Hooks{})
		if err != nil {
			return
		}
		defer natsconn.Close(probe)
		if !probe.IsConnected() && p.masterDelivers() && !p.connected.Load() {
			cancel(fmt.Errorf("the server is unreachable, so the master will deliver them: %w", context.DeadlineExceeded))
		}
	}()
	return ctx, func() { cancel(nil); stop() }
}

// masterDelivers reports whether all records are in a file, in a directory where the master has an open buffer too. The
// lock alone does not show that the master is running: a drainer may hold it.
func (p *Publisher) masterDelivers() bool {
	return slices.ContainsFunc(ring.ListReadable([]string{p.cfg.BufferDir}, ""), func(b ring.Snapshot) bool {
		isMasters := b.Info.PID == p.cfg.masterPID && b.Info.Identity.App == p.id.App && b.Info.Identity != p.id
		return isMasters && !b.Stats.Sealed && b.InUse()
	}) && !platform.ProcessExited(p.cfg.masterPID) && p.ring.Durable()
}

// close ends the run.
func (p *Publisher) close(ctx context.Context) error {
	p.closeOnce.Do(func() {
		p.closed.Store(true)
		close(p.closing)
		if p.overflow != nil {
			p.overflow.close()
		}
	})
	if p.console != nil {
		return nil
	}
	select {
	case <-p.finished:
	case <-ctx.Done():
		p.abortOnce.Do(func() { close(p.abort) })
		timer := time.NewTimer(closeGrace)
		defer timer.Stop()
		select {
		case <-p.finished:
		case <-timer.C:
			p.ring.Seal() // as finish would: the process may end now, and it was closed
			p.dumpUnacked()
		}
	}
	admitted, released := p.ring.Progress()
	return p.unackedError(admitted-released, context.Cause(ctx))
}

// finish cleans up after the sender has stopped: the delivery of leftovers, the crash output and the buffer. The buffer
// file is kept unless the end of the run was delivered.
func (p *Publisher) finish() {
	defer close(p.finished)
	p.watchBuffer()
	if !p.ended {
		p.checkBuffer()
	}
	p.leftovers.await(p.abort)
	if p.ownsCrashOutput {
		p.unwatchCrash(p.ring.Path())
	}
	if p.ended {
		p.logError("remove buffer", p.ring.Remove())
	} else {
		p.ring.Seal() // shows a drainer that the process did not crash
		p.dumpUnacked()
		p.logError("close buffer", p.ring.Close())
	}
}

// deliveredCount grows with each acknowledgement.
func (p *Publisher) deliveredCount() uint64 {
	if p.console != nil {
		return 0
	}
	_, released := p.ring.Progress()
	return released - min(released, p.ring.RejectedCount()) + p.leftovers.progress.Load()
}

func (p *Publisher) logError(what string, err error) {
	if err != nil {
		p.cfg.Diagnostics.Error(what, "error", err)
	}
}

// closeGrace is how long Close waits for the sender beyond its deadline. The sender stops at once unless it is blocked in a
// write to a server that does not read.
const closeGrace = 100 * time.Millisecond
