package publisher

import (
	"cmp"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/record"
)

// overflow puts records into the buffer, and decides what becomes of one for which there is no room: it
// waits, or it is dropped, counted and told.
//
// In mode block, calls wait in a queue. The sender admits them in their order whenever it has released
// records, so none is overtaken, however many goroutines log. Only when BlockTimeout has passed without a
// single acknowledgement do they all give up; from then on nobody waits, and each level has its share
// of the buffer, as in mode shed from the beginning. The outage is over when half of the buffer is free.
type overflow struct {
	ring       *ring.Ring
	block      bool
	timeout    time.Duration
	diag       *slog.Logger
	wakeSender func() // has the sender send what there is

	shedding atomic.Bool  // each level has its share; in mode shed always
	outage   atomic.Bool  // from the first drop until all drops are told and there is room again
	blocked  atomic.Int32 // length of queue

	// Drops have their seq given under mu, so that what is told is exact.
	mu         sync.Mutex
	queue      []*blockedCall // the oldest first
	progress   time.Time      // when a call began to wait at an empty queue, or the last acknowledgement
	timer      *time.Timer    // runs while there is a queue
	closed     bool           // no call waits any more
	reported   ring.Stats     // at the last report of drops
	reportedAt time.Time
}

// blockedCall is a log call that waits for room.
type blockedCall struct {
	level record.Level
	body  []byte
	done  chan error // its record is in the buffer, or dropped; an error as from put
}

func newOverflow(r *ring.Ring, cfg Config, wakeSender func()) *overflow {
	o := &overflow{ring: r, block: cfg.Overflow == overflowBlock, timeout: cfg.BlockTimeout, diag: cfg.Diagnostics, wakeSender: wakeSender}
	o.shedding.Store(!o.block)
	return o
}

// share is how many percent of the buffer may be in use after a record of this level was taken.
func (o *overflow) share(level record.Level) int {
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

// put takes the record, drops it, or waits until one or the other is possible. An error means that the run
// is over, and the record was neither.
func (o *overflow) put(level record.Level, body []byte) error {
	if o.blocked.Load() == 0 {
		if _, err := o.ring.Append(body, o.share(level)); !errors.Is(err, ring.ErrFull) && !errors.Is(err, ring.ErrTooLong) {
			return err
		}
	}
	o.mu.Lock()
	first := !o.outage.Load()
	if len(o.queue) == 0 {
		if done, err := o.takeLocked(level, body, ring.Full); done {
			o.mu.Unlock()
			if first && o.outage.Load() {
				o.diag.Warn("dropping records", "fill", o.ring.Fill())
			}
			return err
		}
		o.progress = time.Now()
		if o.timer == nil {
			o.timer = time.AfterFunc(o.timeout, o.onTimeout)
		} else {
			o.timer.Reset(o.timeout)
		}
	}
	call := &blockedCall{level, body, make(chan error, 1)}
	o.queue = append(o.queue, call)
	o.blocked.Store(int32(len(o.queue)))
	o.mu.Unlock()
	o.wakeSender()
	return <-call.done
}

// takeLocked puts the record into the buffer. If there is no room it reports false where the record may
// wait, and drops it for the given reason where not.
func (o *overflow) takeLocked(level record.Level, body []byte, reason ring.Reason) (done bool, err error) {
	share := o.share(level)
	if reason == ring.Timeout && !o.shedding.Load() {
		share = 100 // it has waited, and there is progress
	}
	_, err = o.ring.Append(body, share)
	switch {
	case errors.Is(err, ring.ErrTooLong):
		reason = ring.TooLong
	case !errors.Is(err, ring.ErrFull):
		return true, err
	case !o.shedding.Load() && !o.closed:
		return false, nil
	}
	if _, err = o.ring.Drop(level, reason); err == nil {
		o.outage.Store(true)
	}
	return true, err
}

// progressed is called by the sender when records were released.
func (o *overflow) progressed() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.progress = time.Now()
	o.admitLocked()
}

// admitLocked lets the calls go on that need not wait any more, in their order.
func (o *overflow) admitLocked() {
	n := 0
	for _, call := range o.queue {
		done, err := o.takeLocked(call.level, call.body, ring.Timeout)
		if !done {
			break
		}
		call.done <- err
		n++
	}
	o.queue = slices.Delete(o.queue, 0, n)
	o.blocked.Store(int32(len(o.queue)))
}

// onTimeout ends all waits when nothing was acknowledged for as long as a call may wait.
func (o *overflow) onTimeout() {
	o.mu.Lock()
	left := o.timeout - time.Since(o.progress)
	stuck := len(o.queue) > 0 && left <= 0
	if stuck {
		o.shedding.Store(true)
		o.outage.Store(true)
		o.admitLocked()
	} else if len(o.queue) > 0 {
		o.timer.Reset(left)
	}
	o.mu.Unlock()
	if stuck {
		o.diag.Warn("the buffer is full and nothing is acknowledged: shedding records", "waited", o.timeout)
	}
}

// close ends all waits: what has no room now is dropped.
func (o *overflow) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.closed = true
	o.admitLocked()
}

// rejected is told of a record that was in the buffer and that the collector refuses.
func (o *overflow) rejected() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.outage.Store(true)
}

// seal ends the run when nothing is left to say: every record acknowledged or given
// up, every drop told, and room again. All are looked at under mu
// and the buffer's own lock at once, because a log call that began before Close may
// still be on its way. Its record may fit, or be dropped, or be sent and rejected;
// each of these takes seqs of a run that is not over.
func (o *overflow) seal() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return !o.outage.Load() && o.ring.SealEmpty()
}

const (
	// recoveredAt is how full the buffer may be, in percent, when an outage is over.
	recoveredAt = 50
	// reportEvery spaces the records that tell of drops while an outage goes on.
	reportEvery = time.Second
)

// report says in the stream itself what was dropped, as soon as there is room, and ends the outage when
// half of the buffer is free. The sender calls it: after every acknowledgement, and when it is woken.
// Without an outage it costs one load.
func (o *overflow) report() {
	if !o.outage.Load() {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	over := o.ring.Fill() <= recoveredAt
	now, stats := time.Now(), o.ring.Stats()
	if stats.Drops() > o.reported.Drops() {
		if !over && now.Sub(o.reportedAt) < reportEvery {
			return
		}
		if err := o.ring.Report(now, func(line *encode.Line) { appendDrops(line, stats, o.reported) }); err != nil {
			return // no room yet
		}
		o.reported, o.reportedAt = stats, now
	}
	if over {
		o.outage.Store(false)
		o.shedding.Store(!o.block)
	}
}

// appendDrops adds how many were dropped at which level and why, since before.
func appendDrops(line *encode.Line, now, before ring.Stats) {
	var levels, reasons [len(now.Dropped)]uint64
	for level, of := range now.Dropped {
		for reason, n := range of {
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
			line.Uint(ring.Reason(reason).String(), n)
		}
	}
	line.CloseGroup()
}
