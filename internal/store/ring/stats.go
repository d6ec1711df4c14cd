package ring

// Stats are a snapshot of a ring's counters.
type Stats struct {
	Last     uint64 // the last seq assigned
	Admitted uint64 // records appended
	Held     uint64 // of those, not yet released
	Dropped  [levels][reasons]uint64
	Used     int  // bytes
	Capacity int  // bytes; of one segment, if the ring is unlimited
	Sealed   bool // the owner has ended the run
	Spilled  bool // records may be in memory only; see Saved
}

// Drops returns the number of dropped records, including those that were admitted and then rejected.
func (s *Stats) Drops() (n uint64) {
	for _, reasons := range s.Dropped {
		for _, k := range reasons {
			n += k
		}
	}
	return n
}

// Stats returns the current counters. It can be called at any time, even after Close.
func (r *Ring) Stats() Stats {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.statsLocked()
}

func (r *Ring) statsLocked() Stats {
	s := statsOf(r.info, r.numbers)
	s.Used = r.usedLocked()
	return s
}

// statsOf reads a header's numbers.
func statsOf(info Info, numbers *[numAll]uint64) Stats {
	get := func(i int) uint64 { return numbers[i] >> 16 }
	s := Stats{
		Admitted: get(numTail), Held: get(numTail) - get(numHead), Last: get(numTail),
		Sealed: get(numState) == stateSealed, Spilled: get(numSpilled) == 1, Capacity: int(info.layout.capacity),
	}
	for level := range s.Dropped {
		for reason := range s.Dropped[level] {
			n := get(numDrops + level*reasons + reason)
			s.Dropped[level][reason] = n
			if Reason(reason) != Rejected { // rejected records are already counted as admitted
				s.Last += n
			}
		}
	}
	return s
}

// Progress returns how many records have been admitted and released since the run began. The records admitted so far
// are all acknowledged once released reaches the current value of admitted.
func (r *Ring) Progress() (admitted, released uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.get(numTail), r.get(numHead)
}

// Used returns how many bytes are in use.
func (r *Ring) Used() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.usedLocked()
}

// UsedAbout returns Used to within a page. It takes no lock, so it is cheap enough for every log call.
func (r *Ring) UsedAbout() int { return int(r.about.Load()) }

// Fill returns the percentage of the ring that is in use.
func (r *Ring) Fill() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.fillLocked()
}

func (r *Ring) fillLocked() int {
	if r.data == nil { // closed
		return 0
	}
	if r.grows && r.newest().spilled {
		return min(100, r.spilledLocked()/(r.maxSpill/100))
	}
	if r.grows {
		return 0
	}
	held := r.get(numTail) - r.get(numHead)
	return min(100, max(r.usedLocked()*100/len(r.data), int(held*100/r.info.layout.slots)))
}

// usedLocked returns the number of bytes from the oldest line to the end of the newest, including the space skipped
// where the lines wrap around.
func (r *Ring) usedLocked() int {
	if r.data == nil {
		return 0
	}
	var later uint64
	if n := uint64(len(r.later)); n > 0 {
		later = (n-1)*r.layout.capacity + r.newest().end
	}
	return int(later) + r.frontUsedLocked()
}

// frontUsedLocked is the oldest segment's part of that.
func (r *Ring) frontUsedLocked() int {
	if r.get(numHead) >= r.frontEnd() {
		return 0
	}
	begin := uint64(r.slotOf(r.get(numHead)).off)
	if begin < r.end {
		return int(r.end - begin)
	}
	return int(uint64(len(r.data)) - begin + r.end)
}

// Rejected returns how many records were admitted and then discarded.
func (r *Ring) Rejected() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.rejected()
}

func (r *Ring) rejected() (n uint64) {
	for level := range levels {
		n += r.get(numDrops + level*reasons + int(Rejected))
	}
	return n
}
