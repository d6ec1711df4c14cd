package ring

import (
	"slices"
	"sort"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// peekedBatch is what the ring remembers of the last PeekBatch.
type peekedBatch struct {
	lines   []byte // the copy of its lines, if the segment is mapped; reused by the next call
	lastSeq uint64 // the seq of its last record
	end     uint64 // the ordinal after its last record
	err     error  // why there was no batch; AdvanceSegment returns it
}

// A batchRange is the records that one batch holds: consecutive ones of the oldest segment. Its zero value is empty.
type batchRange struct {
	span             // their ordinals
	firstSlot slot   // the index entry of the first
	lastSlot  slot   // the index entry of the last
	lines     []byte // their lines
}

func (b batchRange) count() int { return int(b.end - b.from) }

// PeekBatch returns the oldest contiguous lines, up to maxBytes and maxRecords, but at least one if the ring is not empty.
// The batch is complete except for its CRC. The lines are valid until they are released, or until the next call.
func (r *Ring) PeekBatch(maxBytes, maxRecords int) (lines []byte, b wire.Batch, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var chosen batchRange
	// After a fault in either step, accessOrSpill spills and starts again at 1, which skips the lost records.
	r.peeked.err = r.accessOrSpill(func() {
		// 1. Choose the records, under the lock.
		chosen = r.chooseBatchLocked(maxBytes, maxRecords)
		if chosen.count() == 0 || !r.isMapped() {
			return
		}
		// 2. Copy mapped lines, which the sender could not read without risking a fault. Log calls go on meanwhile: they do
		// not overwrite lines that are not released, and a spill leaves the mapping in place.
		r.mu.Unlock()
		defer r.mu.Lock() // also at a fault
		chosen.lines = r.peeked.copyLines(chosen.lines)
	})
	if r.peeked.err != nil || chosen.count() == 0 {
		return nil, wire.Batch{}, false
	}
	r.peeked.lastSeq, r.peeked.end = chosen.lastSlot.seq, chosen.end
	return chosen.lines, r.describeBatchLocked(chosen), true
}

// chooseBatchLocked moves the head past damaged records, and returns the next batch. It ends at a limit, before a damaged
// record, or where the lines wrap around. Its lines are still in the segment's memory.
func (r *Ring) chooseBatchLocked(maxBytes, maxRecords int) batchRange {
	if r.data == nil { // closed
		return batchRange{}
	}
	if len(r.damagedOrdinals) > 0 {
		r.skipDamagedHeadLocked()
	}
	oldest, end := r.counter(counterHead), max(r.counter(counterHead), r.oldestSegmentEnd())
	if oldest == end {
		return batchRange{}
	}
	first := r.checkedSlotOf(oldest)
	next := r.searchSlots(oldest+1, min(end, oldest+uint64(max(maxRecords, 1))), func(s slot) bool {
		return s.off < first.off || uint64(s.off-first.off)+uint64(s.len) > uint64(maxBytes)
	})
	last := r.checkedSlotOf(next - 1)
	upTo := last.off + last.len
	return batchRange{span: span{oldest, next}, firstSlot: first, lastSlot: last, lines: r.data[first.off:upTo:upTo]}
}

// copyLines copies mapped lines, and checks the copy for a truncation. It may fault.
func (p *peekedBatch) copyLines(lines []byte) []byte {
	p.lines = append(p.lines[:0], lines...)
	checkLines(p.lines)
	return slices.Clip(p.lines)
}

// describeBatchLocked returns the header of a batch. It reads no mapped memory.
func (r *Ring) describeBatchLocked(b batchRange) wire.Batch {
	return wire.Batch{
		Run:     r.info.Identity.Run,
		First:   b.firstSlot.seq,
		Last:    b.lastSlot.seq,
		Count:   b.count(),
		Dropped: b.lastSlot.seq - b.end + r.rejectedCountLocked(), // a drop takes a seq, but no ordinal
		Oldest:  b.firstSlot.seq,
		Full:    r.fillPercentLocked(),
	}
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
	_ = r.accessOrSpill(func() { n = r.releaseLocked(last) }) // after a failure they are sent again
	return n
}

func (r *Ring) releaseLocked(last uint64) (n int) {
	head, end := r.counter(counterHead), max(r.counter(counterHead), r.oldestSegmentEnd())
	oldest := head
	if last == r.peeked.lastSeq && r.peeked.end > head { // they have arrived, even if the file has lost them since
		oldest = r.peeked.end
		n = int(oldest - head)
	}
	for {
		next := r.searchSlots(oldest, end, func(s slot) bool { return s.seq > last || s.len == 0 })
		n += int(next - oldest)
		oldest = r.skipDamaged(next, end)
		if oldest == next {
			break
		}
	}
	r.moveHeadLocked(oldest, uint64(n))
	return n
}

// moveHeadLocked releases the records before the ordinal to. All but handled of them are lost.
func (r *Ring) moveHeadLocked(to, handled uint64) {
	head := r.counter(counterHead)
	var begin uint64
	drained := to >= r.oldestSegmentEnd()
	if !drained {
		begin = uint64(r.checkedSlotOf(to).off)
	}
	r.setCounter(counterHead, to)
	r.begin = begin
	r.lostCount += to - head - handled
	if drained && r.file != nil { // the owner rewrites this file, so there is no damage to quarantine
		r.damagedOrdinals = nil
	}
	r.approxUsedBytes.Store(int64(r.usedBytesLocked()))
}

// skipDamagedHeadLocked moves the head to the oldest intact record.
func (r *Ring) skipDamagedHeadLocked() {
	r.moveHeadLocked(r.skipDamaged(r.counter(counterHead), r.oldestSegmentEnd()), 0)
}

// RejectOldest drops the oldest record, which the collector has rejected permanently, and counts it as DropRejected. It reports
// false if the ring is empty, or its file cannot be read.
func (r *Ring) RejectOldest() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	oldest, end := r.counter(counterHead), max(r.counter(counterHead), r.oldestSegmentEnd())
	if oldest == end {
		return false
	}
	var s slot
	var level record.Level // 0: unknown
	// Move the head first. If the process is killed between the two writes, the record counts as lost; it is never both
	// counted as dropped and still held.
	err := r.accessOrSpill(func() {
		s = r.slotOf(oldest)
		if h, ok := jsonline.ScanHead(r.data[s.off : s.off+s.len]); ok {
			level = record.Level(h.Level)
		}
		r.moveHeadLocked(r.skipDamaged(oldest+1, end), 1)
	})
	if err != nil {
		return false
	}
	_ = r.accessOrSpill(func() {
		r.setCounter(counterReportedUpTo, min(r.counter(counterReportedUpTo), s.seq-1))
		r.countDropLocked(level, DropRejected)
	})
	return true
}
