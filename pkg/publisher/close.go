package publisher

import (
	"context"
	"math"
	"os"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
)

// Close delivers the buffered records, tells the collector that the program has finished logging, and stops the
// publisher. Records that are logged later go to [Config.Console].
//
// ctx limits the wait. If ctx has no deadline, or has already ended as after a signal, Close gives up after
// [Config.CloseTimeout] without an acknowledgement.
//
// Close returns an [*UnackedError] if records remain, or if any were dropped, rejected or lost. The remaining records stay in
// the buffer file, and the next publisher with the same [Config.BufferDir] delivers them. They go to Config.Console if
// there is no file, or if the file may be deleted with its container.
//
// Write "defer pub.Close(ctx)" directly, without a function around it. Close then logs a panic with its stack trace,
// before the panic continues.
//
// A second call waits for the first, and returns the same result. If several parts of the program share the publisher,
// see [FromEnv] and [SetDefault].
func (p *Publisher) Close(ctx context.Context) error {
	if v := recover(); v != nil {
		p.logPanic(v)
		defer panic(v)
	}
	if !p.cfg.stderrLogged {
		markPanickedTask()
	}
	return p.release(ctx)
}

// withCloseTimeout limits the wait of Close, unless ctx has a deadline that is still ahead.
//
// A worker that is not connected times out early once its master or wrapper has been unable to reach the server for a
// close timeout. That process will deliver the worker's buffer file. So a long outage delays a job by about two
// timeouts, however many workers it has. If the server is up and only the collector is down, each worker waits for its
// own timeout.
func (p *Publisher) withCloseTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if ctx.Err() != nil {
		ctx = context.WithoutCancel(ctx)
	}
	if _, bounded := ctx.Deadline(); bounded {
		return ctx, func() {}
	}
	return p.supervision.cancelInOutage(backoff.WithStallTimeout(ctx, p.cfg.CloseTimeout, p.deliveredCount))
}

// close ends the run.
func (p *Publisher) close(ctx context.Context) error {
	p.closeOnce.Do(func() {
		p.logrus.flushOutputs()
		p.closed.Store(true)
		p.withdrawPromise()
		p.outage.setPath("")
		close(p.closing)
		if p.overflow != nil {
			p.overflow.close()
		}
	})
	if p.console != nil {
		return nil
	}
	select {
	case <-p.cleanupDone:
	case <-ctx.Done():
		p.abortOnce.Do(func() {
			p.abortCause = context.Cause(ctx)
			close(p.abort)
		})
		timer := time.NewTimer(closeGrace)
		defer timer.Stop()
		if context.Cause(ctx) == errSupervisorDelivers {
			timer.Reset(0) // the sender may be in a connection attempt
		}
		select {
		case <-p.cleanupDone:
		case <-timer.C:
			p.ring.Seal() // as watchAndCleanUp would: the process may end now, and it was closed
			p.dumpUnacked()
		}
	}
	var cause error
	select {
	case <-p.abort: // perhaps by an earlier call
		cause = p.abortCause
	default:
	}
	admitted, released := p.ring.Progress()
	rejected := p.ring.RejectedCount() // first, because the total includes it
	stats := p.ring.Stats()
	err := p.unackedError(admitted-released, stats.TotalDropped()-rejected, cause)
	p.noteClose(err)
	return err
}

// watchAndCleanUp cleans up after the sender has stopped: the delivery of leftovers, the crash output and the buffer. The buffer
// file is kept unless the end of the run was delivered.
func (p *Publisher) watchAndCleanUp() {
	defer close(p.cleanupDone)
	p.watchBuffer()
	if !p.sendLoop.endDelivered {
		p.maintainBuffer()
	}
	if p.outage.reliedOn.Load() {
		p.leftovers.timeout = math.MaxInt64 // its workers rely on this wait, so only the timeout of Close ends it
	}
	p.leftovers.await(p.abort, p.retriesLeftoversAtClose())
	p.unsetCrashOutput()
	if p.sendLoop.endDelivered {
		p.logIfError("remove buffer", p.ring.Remove())
		if p.dirIsDefault {
			_ = os.Remove(p.cfg.BufferDir) // fails unless it is empty
		}
	} else {
		p.ring.Seal() // shows a drainer that the process did not crash
		p.dumpUnacked()
		p.logIfError("close buffer", p.ring.Close())
	}
}

// deliveredCount grows with each acknowledgement.
func (p *Publisher) deliveredCount() uint64 {
	if p.console != nil {
		return 0
	}
	_, released := p.ring.Progress()
	return released - min(released, p.ring.RejectedCount()+p.ring.LostCount()) + p.leftovers.progress.Load()
}

func (p *Publisher) logIfError(what string, err error) {
	if err != nil {
		p.cfg.Diagnostics.Error(what, "error", err)
	}
}

// closeGrace is how long Close waits for the sender beyond its deadline. The sender stops at once unless it is blocked in a
// write to a server that does not read.
const closeGrace = 100 * time.Millisecond
