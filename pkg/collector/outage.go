package collector

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/undelivered"
	"github.com/logbraid/logbraid/pkg/record"
)

// This file reports the periods in which no record can arrive. Otherwise a quiet log would pass for one without errors.

const (
	outageCheckEvery = time.Second
	// outageMarkAfter is how long an outage lasts before readers report it, as they do a stuck buffer.
	outageMarkAfter = undelivered.StallTimeout
	// outageWarnAfter is how long an outage lasts before it is logged and alerts. It outlasts a restart of the server.
	outageWarnAfter = 15 * time.Second
	// hangAfter is how long one turn of the writer may take before an outage begins.
	hangAfter = 5 * time.Second
)

var (
	errStarting    = errors.New("the collector is still starting, and may be waiting for NATS")
	errWriterHangs = errors.New(layout.HangReason)
)

// An outageCheck returns why records cannot arrive, or nil. loggable is false if the log cannot take a record either.
type outageCheck func() (loggable bool, cause error)

// An outageWatch marks an outage in the log directory while it lasts, and logs its beginning and its end.
type outageWatch struct {
	dir      string
	reporter *reporter

	// Any goroutine may load these.
	current  atomic.Pointer[layout.Outage] // what readers report; nil if nothing
	lastLong atomic.Pointer[layout.Outage] // the latest that has lasted outageWarnAfter, other than a slow start; nil if none

	// Owned by the goroutine of start.
	hangMark  *os.File  // nil if it cannot be opened
	since     time.Time // the last check without an outage
	checkedAt time.Time
	lasted    time.Duration // without the pauses of this process
	warnAt    time.Duration // the value of lasted at which the warning is due
	saved     string        // the cause in the directory's file
	warned    bool
}

// start runs the watch until stop is called. The caller must hold the directory's lock until stop returns.
func (o *outageWatch) start(check outageCheck) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	o.hangMark, _ = layout.OpenHangMark(o.dir) // now, since opening may hang too
	o.end()
	running.Go(func() {
		defer o.hangMark.Close()
		for backoff.Wait(ctx, outageCheckEvery) {
			o.update(check())
		}
		o.mark("")
	})
	return func() {
		cancel()
		running.Wait()
	}
}

func (o *outageWatch) update(loggable bool, cause error) {
	if cause == nil {
		o.end()
		return
	}
	if o.lasted == 0 && cause == errWriterHangs {
		o.since = o.since.Add(-hangAfter)
	}
	o.lasted += min(time.Since(o.checkedAt), maxUptimeStep)
	o.checkedAt = time.Now()
	if o.lasted >= outageMarkAfter {
		o.mark(cause.Error())
	}
	if o.lasted >= outageWarnAfter && cause != errStarting && !o.isLong() {
		o.lastLong.Store(&layout.Outage{Since: o.since, Reason: cause.Error()})
	}
	if !loggable {
		o.warnAt = o.lasted + outageWarnAfter
	}
	if o.lasted >= o.warnAt && !o.warned {
		o.warned = true
		o.reporter.queueRecord(record.Warn, wire.MsgOutage, "since", o.since.UTC(), "error", cause)
	}
}

// isLong reports whether lastLong is the current outage.
func (o *outageWatch) isLong() bool {
	last := o.lastLong.Load()
	return last != nil && last.Until.IsZero()
}

// end ends the outage, if there is one.
func (o *outageWatch) end() {
	o.mark("")
	if o.isLong() {
		ended := *o.lastLong.Load()
		ended.Until = time.Now()
		o.lastLong.Store(&ended)
	}
	if o.warned {
		o.warned = false
		o.reporter.queueRecord(record.Info, wire.MsgOutageOver, "after", time.Since(o.since).Round(time.Second))
	}
	o.since = time.Now()
	o.checkedAt = o.since
	o.lasted = 0
	o.warnAt = outageWarnAfter
}

// mark reports the cause to readers, or with "" withdraws it. After an error, the next check retries.
func (o *outageWatch) mark(cause string) {
	if cause == "" {
		o.current.Store(nil)
	} else {
		o.current.Store(&layout.Outage{Since: o.since, Reason: cause})
	}
	if cause == layout.HangReason {
		if _, err := filesystem.PlainLock.Try(o.hangMark, true); err == nil {
			return // a write would hang this goroutine too
		}
	}
	var err error
	switch cause {
	case o.saved:
	case "":
		err = layout.RemoveOutage(o.dir)
	default:
		err = layout.SaveOutage(o.dir, o.since, cause)
	}
	_ = filesystem.PlainLock.Unlock(o.hangMark) // fails where it cannot be locked
	if err != nil {
		o.reporter.logThrottled(slog.LevelInfo, "cannot tell readers whether records are arriving; retrying", "", "error", err)
		return
	}
	o.saved = cause
}

// fillStats makes the stats agree with what readers report.
func (o *outageWatch) fillStats(s *Stats) {
	outage := o.current.Load()
	if outage == nil {
		return
	}
	s.Verdict = s.Verdict.With(Finding{Cause: verdict.Unproven, Count: 1, Detail: outage.Note(s.Dir)})
	if outage.Reason == layout.HangReason {
		s.Stalled = outage.Reason
	}
}

// checkOutage is the outageCheck of a collector that has started. It follows [Stats.Health], except where records do arrive.
func (c *Collector) checkOutage() (loggable bool, cause error) {
	s := c.stats(func(*Stats) {})
	if time.Since(s.Turned) > hangAfter {
		return true, errWriterHangs // the record waits for the writer
	}
	s.Rejecting = "" // that concerns one run, and is a finding
	if !c.writer.health.isFailing() {
		s.Stalled = ""
	}
	return s.Stalled == "", s.Health() // the writer logs its own stalls
}
