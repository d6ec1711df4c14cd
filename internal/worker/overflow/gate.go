// Package overflow puts a worker's records into its buffer, with backpressure or shedding when that is full.
package overflow

import (
	"cmp"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/base/awake"
	"github.com/logbraid/logbraid/internal/base/outagelog"
	"github.com/logbraid/logbraid/internal/base/ratelimit"
	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Gate puts records into the buffer, and decides what happens to one that does not fit: the call blocks, or the
// record is dropped, counted and reported.
//
// In mode block, calls wait in a queue. The sender admits them in order whenever it has released records, so none is
// overtaken, however many goroutines log. They all time out together once BlockTimeout has passed without any
// acknowledgement. From then on no call blocks, and each level is limited to its quota of the buffer, as it always is
// in mode shed. The outage ends when half of the buffer is free.
//
// Calls also wait in that queue while the backlog of a growing buffer is too large (backpressure.go).
type Gate struct {
	ring          *ring.Ring
	blockWhenFull bool
	timeout       time.Duration
	diag          *slog.Logger
	wakeSender    func() // makes the sender send at once
	backlog       backlogLimit

	shedding     atomic.Bool  // each level is limited to its quota; always set in mode shed
	dropping     atomic.Bool  // from the first drop until all drops are reported and there is room again
	blockedCount atomic.Int32 // length of queue

	// Drops get their seq under mu, so that the reports are exact.
	mu            sync.Mutex
	queue         []*blockedCall  // the oldest first
	countdown     awake.Countdown // since a call began to wait at an empty queue, or the last acknowledgement
	timer         *time.Timer     // runs while there is a queue
	closed        bool            // calls must not block
	reportedStats ring.Stats      // at the last report of drops
	reportedAt    time.Time
	warnLimiter   ratelimit.Limiter // for the diagnostics about drops
}

// blockedCall is a log call that waits for room.
type blockedCall struct {
	level record.Level
	body  []byte
	done  chan error // receives Put's result once the record is buffered or dropped
}

// Config holds the settings of a [Gate].
type Config struct {
	Block        bool          // log calls wait for room; otherwise they shed
	BlockTimeout time.Duration // how long they wait without an acknowledgement
	MaxBacklog   int64         // bytes beyond which they wait although the buffer could grow, except in an outage; 0: no limit
	Diagnostics  *slog.Logger
	WakeSender   func() // makes the sender send at once
}

// NewGate returns the gate of a buffer.
func NewGate(r *ring.Ring, cfg Config) *Gate {
	o := &Gate{
		ring:          r,
		blockWhenFull: cfg.Block,
		timeout:       cfg.BlockTimeout,
		diag:          cfg.Diagnostics,
		wakeSender:    cfg.WakeSender,
	}
	o.backlog.init(r, cfg)
	o.shedding.Store(!o.blockWhenFull)
	return o
}

// IsDropping reports whether there are drops to report, or no room has been made since the last.
func (o *Gate) IsDropping() bool { return o.dropping.Load() }

// HasBlockedCalls reports whether log calls wait for room.
func (o *Gate) HasBlockedCalls() bool { return o.blockedCount.Load() > 0 }

// maxFillPercent returns the percentage of the buffer that may be in use after a record of this level is appended.
func (o *Gate) maxFillPercent(level record.Level) int {
	switch {
	case level < record.Warn && !o.shedding.Load():
		return 95 // if the wait ends in shedding, warnings and errors still find room
	case level <= record.Debug:
		return 70
	case level == record.Info:
		return 90
	}
	return 100
}

// Put buffers or drops the record, and blocks until one of the two is possible. An error means that the run is over,
// and neither happened.
func (o *Gate) Put(level record.Level, body []byte) error {
	if o.blockedCount.Load() == 0 && !o.backlog.isExceeded() {
		if _, err := o.ring.Append(body, o.maxFillPercent(level)); !errors.Is(err, ring.ErrFull) && !errors.Is(err, ring.ErrTooLong) {
			return err
		}
	}
	o.mu.Lock()
	first := !o.dropping.Load()
	if len(o.queue) == 0 {
		if done, err := o.tryPutLocked(level, body, ring.DropFull); done {
			warn := first && o.dropping.Load() && o.warnLimiter.Allow(warnEvery)
			o.mu.Unlock()
			if warn {
				o.diag.Warn("dropping records", "fill", o.ring.FillPercent())
			}
			return err
		}
		o.countdown = awake.NewCountdown(o.timeout)
		if o.timer == nil {
			o.timer = time.AfterFunc(o.countdown.Next(), o.onTimeout)
		} else {
			o.timer.Reset(o.countdown.Next())
		}
	}
	call := &blockedCall{level, body, make(chan error, 1)}
	o.queue = append(o.queue, call)
	o.blockedCount.Store(int32(len(o.queue)))
	o.mu.Unlock()
	o.wakeSender()
	return <-call.done
}

// tryPutLocked puts the record into the buffer. If there is no room, it reports false if the call may block, and
// otherwise drops the record for the given reason.
func (o *Gate) tryPutLocked(level record.Level, body []byte, reason ring.DropReason) (done bool, err error) {
	mayBlock := !o.shedding.Load() && !o.closed
	if mayBlock && o.backlog.isExceeded() {
		return false, nil
	}
	quota := o.maxFillPercent(level)
	if reason == ring.DropTimeout && !o.shedding.Load() {
		quota = 100 // it has waited, and there is progress
	}
	_, err = o.ring.Append(body, quota)
	switch {
	case errors.Is(err, ring.ErrTooLong):
		reason = ring.DropTooLong
	case !errors.Is(err, ring.ErrFull):
		return true, err
	case mayBlock:
		return false, nil
	}
	_, err = o.ring.CountDrop(level, reason)
	if err == nil {
		o.dropping.Store(true)
	}
	return true, err
}

// CountDrop counts a record that was dropped before there was a buffer. It is reported like one that found the buffer full.
func (o *Gate) CountDrop(level record.Level) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, err := o.ring.CountDrop(level, ring.DropFull); err == nil {
		o.dropping.Store(true)
	}
}

// OnProgress is called when records were released.
func (o *Gate) OnProgress() {
	o.backlog.tighten()
	o.OnRoom()
}

// OnOutage is called when there seems to be no collector.
func (o *Gate) OnOutage() {
	if o.backlog.lift() {
		o.OnRoom()
	}
}

// OnRoom is called when there is more room: records were released or have moved to disk, or the buffer may grow.
func (o *Gate) OnRoom() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.countdown = awake.NewCountdown(o.timeout)
	o.admitLocked()
}

// admitLocked unblocks, in order, the calls whose records can now be buffered or dropped.
func (o *Gate) admitLocked() {
	n := 0
	for _, call := range o.queue {
		done, err := o.tryPutLocked(call.level, call.body, ring.DropTimeout)
		if !done {
			break
		}
		call.done <- err
		n++
	}
	o.queue = slices.Delete(o.queue, 0, n)
	o.blockedCount.Store(int32(len(o.queue)))
}

// onTimeout unblocks all calls if nothing was acknowledged for BlockTimeout. The buffer grows if it can, and otherwise sheds.
func (o *Gate) onTimeout() {
	o.mu.Lock()
	if len(o.queue) > 0 && o.countdown.Expired() && o.backlog.lift() {
		o.admitLocked()
	}
	next := o.countdown.Next()
	stuck := len(o.queue) > 0 && next == 0
	if stuck {
		o.shedding.Store(true)
		o.dropping.Store(true)
		o.admitLocked()
	} else if len(o.queue) > 0 {
		o.timer.Reset(next)
	}
	warn := stuck && o.warnLimiter.Allow(warnEvery)
	o.mu.Unlock()
	if warn {
		o.diag.WarnContext(outagelog.Warning(), "the buffer is full and nothing is acknowledged: shedding records", "waited", o.timeout)
	}
}

// Close unblocks all calls, and drops the records that do not fit.
func (o *Gate) Close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.closed = true
	o.admitLocked()
}

// OnDrop is called when the collector has rejected a buffered record.
func (o *Gate) OnDrop() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.dropping.Store(true)
}

// TrySeal ends the run if nothing is pending: every record is acknowledged or discarded, every drop is reported, and the
// outage is over. It checks this holding both mu and the buffer's lock, because a log call that began before Close may
// still be in progress. Its record may be buffered, dropped, or sent and rejected; each of these needs seqs, so the run
// must still be open.
func (o *Gate) TrySeal() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return !o.dropping.Load() && o.ring.SealIfEmpty()
}

const (
	// lowWaterPercent is the fill level, in percent, at which an outage ends.
	lowWaterPercent = 50
	// dropReportEvery is the minimum interval between drop reports during an outage.
	dropReportEvery = time.Second
	// warnEvery is the minimum interval between diagnostics about drops. A small buffer can fill and drain many times a second.
	warnEvery = 10 * time.Second
)

// ReportDrops logs the drops as soon as there is room, and ends the outage when half of the buffer is free. The sender calls
// it after every acknowledgement, and when it is woken. Outside an outage it costs one atomic load.
func (o *Gate) ReportDrops() {
	if !o.dropping.Load() {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	recovered := o.ring.FillPercent() <= lowWaterPercent
	now, stats := time.Now(), o.ring.Stats()
	if stats.TotalDropped() > o.reportedStats.TotalDropped() {
		if !recovered && now.Sub(o.reportedAt) < dropReportEvery {
			return
		}
		if err := o.ring.AppendDropReport(now, func(line *encode.Line) { appendDropCounts(line, stats, o.reportedStats) }); err != nil {
			return // no room yet
		}
		o.reportedStats, o.reportedAt = stats, now
	}
	if recovered {
		o.dropping.Store(false)
		o.shedding.Store(!o.blockWhenFull)
	}
}

// appendDropCounts adds the number of drops between before and current, by level and by reason.
func appendDropCounts(line *encode.Line, current, before ring.Stats) {
	var levels, reasons [len(current.Dropped)]uint64
	for level, byReason := range current.Dropped {
		for reason, n := range byReason {
			n -= before.Dropped[level][reason]
			levels[level] += n
			reasons[reason] += n
		}
	}
	line.OpenGroup("levels")
	for level, n := range levels {
		if n > 0 {
			line.Uint(cmp.Or(record.Level(level).String(), "unknown"), n)
		}
	}
	line.CloseGroup()
	line.OpenGroup("reasons")
	for reason, n := range reasons {
		if n > 0 {
			line.Uint(ring.DropReason(reason).String(), n)
		}
	}
	line.CloseGroup()
}
