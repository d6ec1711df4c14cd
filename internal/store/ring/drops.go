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
	// Full: there was no room, or none for this level.
	Full Reason = iota
	// Timeout: it waited for room as long as it may.
	Timeout
	// TooLong: it is longer than the whole buffer.
	TooLong
	// Rejected: the collector refused it for ever.
	Rejected
	// Unknown stands for numbers that this version does not know.
	Unknown
)

// String is the reason as the stream tells it.
func (r Reason) String() string {
	return [...]string{"buffer full", "timeout", "too long", "rejected", "unknown"}[min(r, Unknown)]
}

// Drop uses up a seq for a record that is not taken, and counts it.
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

// Report appends a record that tells of all drops that none has told of yet, with what more adds to it.
// There must be no drops meanwhile. The ring remembers, so that whoever finds it after its owner's death
// knows which drops are unreported.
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

// maxReport is the length that such a record may have.
const maxReport = 4 << 10

// Unreported is how many records were dropped and not told of, and the range of seqs in which they lie.
func (r *Ring) Unreported() (count, first, last uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.statsLocked()
	return s.Drops() - min(r.get(numReported), s.Drops()), r.get(numReportedUpTo) + 1, s.Last
}
