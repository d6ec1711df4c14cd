package ring

import "iter"

// PendingRecords yields the pending records that are held in memory now. Each comes with a cursor, from which a later call
// continues; the first call passes 0. A line is valid until the next one.
func (r *Ring) PendingRecords(cursor uint64) iter.Seq2[uint64, []byte] {
	return pendingReader{ring: r, next: cursor}.all
}

// AllPendingRecords is PendingRecords that also reads the segments that are on disk only, one at a time.
func (r *Ring) AllPendingRecords(cursor uint64) iter.Seq2[uint64, []byte] {
	return pendingReader{ring: r, next: cursor, readsDisk: true}.all
}

// A pendingReader copies the records of a ring that is in use. It holds the lock for one record at a time.
type pendingReader struct {
	ring      *Ring
	next, end uint64 // ordinals
	readsDisk bool
	loaded    *segment // its own copy of a segment that is on disk only; may be nil
	line      []byte
}

func (p pendingReader) all(yield func(uint64, []byte) bool) {
	defer p.unload()
	p.end, _ = p.ring.Progress()
	for p.copyNext() && yield(p.next, p.line) {
	}
}

// copyNext reports whether there was another record.
func (p *pendingReader) copyNext() (found bool) {
	p.ring.mu.Lock()
	defer p.ring.mu.Unlock()
	_ = p.ring.accessOrSpill(func() { found = p.copyNextLocked() })
	return found
}

func (p *pendingReader) copyNextLocked() bool {
	if p.ring.data == nil { // closed
		return false
	}
	for in, held := range p.ring.segmentsLocked {
		from, end := max(held.from, p.next), min(held.end, p.end)
		if from < end && in.data == nil && p.readsDisk {
			in = p.load(in, held)
		}
		if from >= end || in.data == nil {
			continue
		}
		if o := in.skipDamaged(from, end); o < end {
			s := in.slotOf(o)
			p.line = append(p.line[:0], in.data[s.off:s.off+s.len]...)
			if in.isMapped() {
				checkLines(p.line)
			}
			p.next = o + 1
			return true
		}
	}
	return false
}

// load returns a copy of s, which has no data if its file cannot be read.
func (p *pendingReader) load(s *segment, held span) *segment {
	if p.loaded != nil && p.loaded.first == s.first {
		return p.loaded
	}
	p.unload()
	p.loaded = &segment{layout: s.layout, first: s.first, filePath: s.filePath}
	if p.loaded.loadFile() == nil {
		p.ring.markDamaged(p.loaded, held.from, held.end)
	}
	return p.loaded
}

func (p *pendingReader) unload() {
	if p.loaded != nil {
		_ = p.loaded.close()
	}
}
