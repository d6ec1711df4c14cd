package ring

import (
	"bytes"
	"errors"
)

// Another program may truncate a ring's file, as "find logs -type f -exec truncate -s 0 {} +" does. Access to the missing
// pages then faults, or reads zeros once a log call has extended the file again. Either way the ring spills (spill.go) with
// the records that are still intact, and Maintain rewrites the file. The sender skips the others, which the collector
// reports as lost.
//
// The check functions panic, so call them inside Ring.accessOrSpill.

var errTruncated = errors.New("the file was truncated")

// spillIfTruncated finds a truncation that no log call has met yet.
func (r *Ring) spillIfTruncated() {
	r.mu.Lock()
	defer r.mu.Unlock()
	_ = r.accessOrSpill(r.checkHeaderLocked) // Append reports such a failure
}

func (r *Ring) checkHeaderLocked() {
	if r.mappedCounters != nil && !bytes.HasPrefix(r.headerSegment.mappedMem, r.header) {
		panic(filePanic{errTruncated})
	}
}

// checkedSlotOf is slotOf for a record that is not in damagedOrdinals. An empty slot then means that a mapped file was
// truncated. Do not call it for a marked record: a drainer's copy would not recover the panic (Ring.canFaultLocked).
func (s *segment) checkedSlotOf(ordinal uint64) slot {
	entry := s.slotOf(ordinal)
	if entry.len == 0 {
		panic(filePanic{errTruncated})
	}
	return entry
}

// checkLines checks for zeros, which no encoded record contains.
func checkLines(lines []byte) {
	if bytes.IndexByte(lines, 0) >= 0 {
		panic(filePanic{errTruncated})
	}
}

// spillAndValidateLocked spills a mapped segment, and marks the records that its file has lost.
func (r *Ring) spillAndValidateLocked(s *segment) error {
	if err := s.spill(); err != nil {
		return err
	}
	end := s.end // lost lines keep their space until they are skipped
	for in, held := range r.segmentsLocked {
		if in == s {
			r.markDamaged(s, held.from, held.end)
		}
	}
	s.end = end
	return nil
}

// LostHeldCount returns how many of the records that are not released yet are missing from the files. Only those of a batch
// in flight can still arrive.
func (r *Ring) LostHeldCount() (n uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for s, held := range r.segmentsLocked {
		for ordinal := range s.damagedOrdinals {
			if ordinal >= held.from {
				n++
			}
		}
	}
	return n
}
