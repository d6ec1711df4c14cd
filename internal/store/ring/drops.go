package ring

import (
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Reason is why a record was dropped. The numbers are part of the file format.
type Reason uint8

const (
	// Full: the buffer had no room, or none for this level.
	Full Reason = iota
	// Timeout: the wait for room timed out.
	Timeout
	// TooLong: the record is longer than the whole buffer.
	TooLong
	// Rejected: the collector rejected it permanently.
	Rejected
	// Unknown represents numbers that this version does not know.
	Unknown
)

// String returns the reason as it appears in the log.
func (r Reason) String() string {
	return [...]string{"buffer full", "timeout", "too long", "rejected", "unknown"}[min(r, Unknown)]
}

// Drop consumes a seq for a record that is not admitted, and counts the drop.
func (r *Ring) Drop(level record.Level, reason Reason) (seq uint64, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sealed {
		return 0, ErrSealed
	}
	if err := r.write(func() { r.countLocked(level, reason) }); err != nil {
		return 0, err
	}
	r.dropped++
	return r.get(numTail) + r.dropped, nil
}

func (r *Ring) countLocked(level record.Level, reason Reason) {
	if level < 0 || int(level) >= levels {
		level = 0
	}
	i := numDrops + int(level)*reasons + int(reason)
	r.set(i, r.get(i)+1)
}

// Report appends a record that reports all unreported drops; more adds fields to it. No drop may happen during the
// call. The ring remembers what was reported, so that a drainer knows which drops are unreported after the owner's
// death.
func (r *Ring) Report(at time.Time, more func(*encode.Line)) error {
	count, first, last := r.Unreported()
	line := encode.GetLine()
	defer line.Free()
	line.Start(at, record.Warn, wire.OwnLogger, wire.MsgDropped)
	line.Uint("count", count)
	line.Uint("first", first)
	line.Uint("last", last)
	more(line)
	drops := r.Stats()
	if _, err := r.Append(line.Finish(maxReport), 100); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.write(func() {
		r.set(numReportedUpTo, last)
		r.set(numReported, drops.Drops())
	})
}

// maxReport is the maximum size of such a record.
const maxReport = 4 << 10

// Unreported returns the number of unreported drops, and the range of seqs that contains them.
func (r *Ring) Unreported() (count, first, last uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.statsLocked()
	return s.Drops() - min(r.get(numReported), s.Drops()), r.get(numReportedUpTo) + 1, s.Last
}
