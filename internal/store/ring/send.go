package ring

import (
	"iter"
	"sort"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// PeekBatch returns the oldest contiguous lines, up to maxBytes and maxRecords, but at least one if the ring is not empty.
// The batch is complete except for its CRC. The lines do not change until they are released, and must not be used
// afterwards.
func (r *Ring) PeekBatch(maxBytes, maxRecords int) (lines []byte, b wire.Batch, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	oldest, end := r.counter(counterHead), max(r.counter(counterHead), r.oldestSegmentEnd())
	if oldest == end || r.data == nil {
		return nil, wire.Batch{}, false
	}
	first := r.slotOf(oldest)
	next := r.searchSlots(oldest+1, min(end, oldest+uint64(max(maxRecords, 1))), func(s slot) bool {
		return s.off < first.off || uint64(s.off-first.off)+uint64(s.len) > uint64(maxBytes)
	})
	last := r.slotOf(next - 1)
	upTo := last.off + last.len
	return r.data[first.off:upTo:upTo], wire.Batch{
		Run:     r.info.Identity.Run,
		First:   first.seq,
		Last:    last.seq,
		Count:   int(next - oldest),
		Dropped: last.seq - next + r.rejectedCountLocked(),
		Oldest:  first.seq,
		Full:    r.fillPercentLocked(),
	}, true
}

// searchSlots returns the first ordinal from o on whose slot satisfies beyond, or end if there is none. It uses binary
// search, so beyond must be monotonic: seqs increase, and so do offsets except where the lines wrap around. It stops at
// a damaged record, whose slot cannot be trusted.
func (s *segment) searchSlots(o, end uint64, beyond func(slot) bool) uint64 {
	if len(s.damagedOrdinals) > 0 {
		for o < end && !s.damagedOrdinals[o] && !beyond(s.slotOf(o)) {
			o++
		}
		return o
	}
	return o + uint64(sort.Search(int(end-o), func(i int) bool { return beyond(s.slotOf(o + uint64(i))) }))
}

// Release frees all records up to the seq last, and returns their number. Call it only after an acknowledgement that
// covers them.
func (r *Ring) Release(last uint64) (n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	oldest, end := r.counter(counterHead), max(r.counter(counterHead), r.oldestSegmentEnd())
	for {
		next := r.searchSlots(oldest, end, func(s slot) bool { return s.seq > last })
		n += int(next - oldest)
		oldest = r.skipDamaged(next, end)
		if oldest == next {
			break
		}
	}
	if n > 0 {
		_ = r.writeOrSpill(func() { r.setCounter(counterHead, oldest) })
		r.approxUsedBytes.Store(int64(r.usedBytesLocked()))
	}
	return n
}

// RejectOldest drops the oldest record, which the collector has rejected permanently, and counts it as DropRejected. It reports
// false if the ring is empty.
func (r *Ring) RejectOldest() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	oldest, end := r.counter(counterHead), max(r.counter(counterHead), r.oldestSegmentEnd())
	if oldest == end {
		return false
	}
	s := r.slotOf(oldest)
	var level record.Level // 0: unknown
	if h, ok := jsonline.ScanHead(r.data[s.off : s.off+s.len]); ok {
		level = record.Level(h.Level)
	}
	// Move the head first. If the process is killed between the two writes, the record counts as lost; it is never both
	// counted as dropped and still held.
	_ = r.writeOrSpill(func() { r.setCounter(counterHead, r.skipDamaged(oldest+1, end)) })
	_ = r.writeOrSpill(func() {
		r.setCounter(counterReportedUpTo, min(r.counter(counterReportedUpTo), s.seq-1))
		r.countDropLocked(level, DropRejected)
	})
	return true
}

// PendingRecords yields the records with a seq above after that are held in memory now. A line is valid until the next one.
func (r *Ring) PendingRecords(after uint64) iter.Seq2[uint64, []byte] {
	return func(yield func(uint64, []byte) bool) {
		var line []byte
		for until := r.Stats().LastSeq; after < until; {
			after, line = r.copyNext(after, line[:0])
			if after == 0 || !yield(after, line) {
				return
			}
		}
	}
}

// copyNext appends the first line with a seq above after. The seq is 0 if there is none.
func (r *Ring) copyNext(after uint64, dst []byte) (seq uint64, line []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.data == nil {
		return 0, nil
	}
	for in, held := range r.segmentsLocked {
		if in.data == nil {
			continue
		}
		o := in.searchSlots(held.from, held.end, func(s slot) bool { return s.seq > after })
		for o = in.skipDamaged(o, held.end); o < held.end; o = in.skipDamaged(o+1, held.end) {
			if s := in.slotOf(o); s.seq > after {
				return s.seq, append(dst, in.data[s.off:s.off+s.len]...)
			}
		}
	}
	return 0, nil
}
