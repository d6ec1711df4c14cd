package ring

import (
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// A DropReason is why a record was dropped. The numbers are part of the file format.
type DropReason uint8

const (
	// DropFull: the buffer had no room, or none for this level.
	DropFull DropReason = iota
	// DropTimeout: the wait for room timed out.
	DropTimeout
	// DropTooLong: the record is longer than the whole buffer.
	DropTooLong
	// DropRejected: the collector rejected it permanently.
	DropRejected
	// DropUnknown represents numbers that this version does not know.
	DropUnknown
)

// String returns the reason as it appears in the log.
func (r DropReason) String() string {
	return [...]string{"buffer full", "timeout", "too long", "rejected", "unknown"}[min(r, DropUnknown)]
}

// CountDrop consumes a seq for a record that is not admitted, and counts the drop.
func (r *Ring) CountDrop(level record.Level, reason DropReason) (seq uint64, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sealed {
		return 0, ErrSealed
	}
	if err := r.accessOrSpill(func() { r.countDropLocked(level, reason) }); err != nil {
		return 0, err
	}
	r.dropped++
	return r.counter(counterTail) + r.dropped, nil
}

func (r *Ring) countDropLocked(level record.Level, reason DropReason) {
	if level < 0 || int(level) >= numLevels {
		level = 0
	}
	i := counterDrops + int(level)*numReasons + int(reason)
	r.setCounter(i, r.counter(i)+1)
}

// AppendDropReport appends a record that reports all unreported drops; addFields adds fields to it. No drop may happen during the
// call. The ring remembers what was reported, so that a drainer knows which drops are unreported after the owner's
// death.
func (r *Ring) AppendDropReport(at time.Time, addFields func(*encode.Line)) error {
	count, first, last := r.UnreportedDrops()
	line := encode.GetLine()
	defer line.Free()
	line.Start(at, record.Warn, wire.OwnLogger, wire.MsgDropped)
	line.Uint("count", count)
	line.Uint("first", first)
	line.Uint("last", last)
	addFields(line)
	drops := r.Stats()
	if _, err := r.Append(line.Finish(maxDropReportSize), 100); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.accessOrSpill(func() {
		r.setCounter(counterReportedUpTo, last)
		r.setCounter(counterDropsReported, drops.TotalDropped())
	})
}

// maxDropReportSize is the maximum size of such a record.
const maxDropReportSize = 4 << 10

// UnreportedDrops returns the number of unreported drops, and the range of seqs that contains them.
func (r *Ring) UnreportedDrops() (count, first, last uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.statsLocked()
	return s.TotalDropped() - min(r.counter(counterDropsReported), s.TotalDropped()), r.counter(counterReportedUpTo) + 1, s.LastSeq
}
