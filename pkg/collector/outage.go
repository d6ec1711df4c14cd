package collector

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/undelivered"
	"github.com/logbraid/logbraid/pkg/record"
)

// This file reports the periods in which no record can arrive. Otherwise a quiet log would pass for one without errors.

const (
	outageCheckEvery = time.Second
	// outageMarkAfter is how long an outage lasts before readers report it, as they do a stuck buffer.
	outageMarkAfter = undelivered.StallTimeout
	// outageWarnAfter is how long an outage lasts before it is logged, which alerts. It outlasts a restart of the server.
	outageWarnAfter = 15 * time.Second

	msgOutage     = "records are not arriving"
	msgOutageOver = "records can arrive again"
)

var errStarting = errors.New("the collector is still starting, and may be waiting for NATS")

// An outageCheck returns why records cannot arrive, or nil. loggable is false if the log cannot take a record either.
type outageCheck func() (loggable bool, cause error)

// An outageWatch marks an outage in the log directory while it lasts, and logs its beginning and its end. One goroutine owns it.
type outageWatch struct {
	dir      string
	reporter *reporter

	since     time.Time // the last check without an outage
	checkedAt time.Time
	lasted    time.Duration // without the pauses of this process
	warnAt    time.Duration // the value of lasted at which the warning is due
	marked    string        // the cause that the directory has
	warned    bool
}

// start runs the watch until stop is called. The caller must hold the directory's lock until stop returns.
func (o *outageWatch) start(check outageCheck) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	o.end()
	running.Go(func() {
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
	o.lasted += min(time.Since(o.checkedAt), maxUptimeStep)
	o.checkedAt = time.Now()
	if o.lasted >= outageMarkAfter {
		o.mark(cause.Error())
	}
	if !loggable {
		o.warnAt = o.lasted + outageWarnAfter
	}
	if o.lasted >= o.warnAt && !o.warned {
		o.warned = true
		o.reporter.queueRecord(record.Warn, msgOutage, "since", o.since.UTC(), "error", cause)
	}
}

// end ends the outage, if there is one.
func (o *outageWatch) end() {
	o.mark("")
	if o.warned {
		o.warned = false
		o.reporter.queueRecord(record.Info, msgOutageOver, "after", time.Since(o.since).Round(time.Second))
	}
	o.since = time.Now()
	o.checkedAt = o.since
	o.lasted = 0
	o.warnAt = outageWarnAfter
}

// mark saves the cause for readers, or with "" removes it. After an error, the next check retries.
func (o *outageWatch) mark(cause string) {
	var err error
	switch cause {
	case o.marked:
	case "":
		err = layout.RemoveOutage(o.dir)
	default:
		err = layout.SaveOutage(o.dir, o.since, cause)
	}
	if err != nil {
		o.reporter.logThrottled(slog.LevelInfo, "cannot tell readers whether records are arriving; retrying", "", "error", err)
		return
	}
	o.marked = cause
}

// checkOutage is the outageCheck of a collector that has started. It follows [Stats.Health], except where records do arrive.
func (c *Collector) checkOutage() (loggable bool, cause error) {
	s := c.stats(func(*Stats) {})
	s.Rejecting = "" // that concerns one run, and is a finding
	if !c.writer.health.isFailing() {
		s.Stalled = ""
	}
	return s.Stalled == "", s.Health() // the writer logs its own stalls
}
