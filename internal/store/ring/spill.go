package ring

import (
	"errors"
	"runtime/debug"
)

// While the disk is full, a ring spills to memory. The segment that cannot be written continues in a copy, and an
// unlimited ring adds segments that have no file. Maintain writes them to disk when there is room again (writeback.go).
//
// The header stays in the file, where it has its space already, and goes on counting the records. So after a kill, a
// drainer of any version finds the spilled ones missing, and the collector reports them as lost. If the header cannot
// be written either, a marker takes its place (owner.go).

// maxSpillBytes is how many bytes an unlimited ring holds in spilled segments: as many as a limited one of the default size.
const maxSpillBytes = 16 << 20

// filePanic is a panic value that Ring.accessOrSpill recovers.
type filePanic struct{ error }

// accessOrSpill runs f, which reads or writes the ring's memory. The caller holds mu. If a file cannot be accessed, the ring
// spills and f runs again, so whatever f does before a fault must be safe to repeat. An error means that spilling
// failed too, and f has not finished. f may release mu if it takes it again in a deferred call, as PeekBatch does.
//
// Allocated space is no guarantee: on a copy-on-write file system such as btrfs or ZFS, every change of a page may need
// new space. A full disk then causes a memory fault, which kills the program unless it has asked for a panic. So does a
// truncated file (truncated.go).
func (r *Ring) accessOrSpill(f func()) error {
	if !r.canFaultLocked() {
		f()
		return nil
	}
	if fault := catchFault(f); fault != nil {
		return r.spillAndRetryLocked(fault, f)
	}
	return nil
}

// canFaultLocked reports whether any of the ring's memory may be a mapped file. None is in a ring in memory, in one that has
// had no room for its first file, in a drainer's copy, or after Close.
//
// Nothing recovers a filePanic in those rings, so none may occur. The one in appendLocked cannot: growTo fails only
// for a mapped segment. A drainer's copy can have empty slots, at which checkedSlotOf would panic. It never sees one:
// every segment that is read from disk goes through markDamaged, and checkedSlotOf's callers skip the marked records.
func (r *Ring) canFaultLocked() bool { return r.headerSegment.file != nil }

// spillAndRetryLocked handles a fault of f. It does not know which part of the ring has failed, so it spills one at a time,
// and runs f again after each, until f succeeds:
//
//	the first part that is still in its file  who uses it
//	the newest segment                        log calls append to it
//	the header                                every change of a counter
//	the oldest segment                        the sender reads it
//	none                                      f runs a last time, and its fault is returned
//
// The last run is for an f that has released mu: a log call may have spilled everything meanwhile.
func (r *Ring) spillAndRetryLocked(fault error, f func()) error {
	for {
		spilled, err := r.spillNextLocked()
		if err != nil {
			return err
		}
		r.spillErr = fault
		fault = catchFault(func() {
			r.checkHeaderLocked() // a truncation may have hit the header too, which f need not touch
			f()
		})
		if fault == nil || !spilled {
			return fault
		}
	}
}

// spillNextLocked moves one more part of the ring from its file to memory. It reports false if none is left.
func (r *Ring) spillNextLocked() (spilled bool, err error) {
	switch {
	case r.newestSegment().isMapped():
		return true, r.spillAndValidateLocked(r.newestSegment())
	case !r.headerSpilled:
		r.spillHeaderLocked()
		return true, nil
	case r.segment.isMapped():
		return true, r.spillAndValidateLocked(r.segment)
	}
	return false, nil
}

// catchFault runs f, and returns a memory fault or a filePanic as an error. Other panics continue.
func catchFault(f func()) (err error) {
	before := debug.SetPanicOnFault(true)
	returned := false
	defer func() {
		debug.SetPanicOnFault(before)
		if returned {
			return
		}
		switch v := recover().(type) {
		case nil:
		case filePanic:
			err = v.error
		case interface{ Addr() uintptr }: // of the page that cannot be accessed
			err = errors.New("cannot access a mapped page: the disk may be full, or the file truncated")
		default:
			panic(v)
		}
	}()
	f()
	returned = true
	return nil
}

// spill continues the segment in memory, with a copy of its file if it has one. The file is left unchanged, to be
// drained if the process dies. The mapping stays too, since the sender may be reading from it.
func (s *segment) spill() (err error) {
	if s.spillMem == nil {
		s.spillMem, s.freeSpillMem, err = s.layout.allocate()
		if err != nil {
			return err
		}
	}
	if s.file != nil {
		if err := readInto(s.spillMem, s.file); err != nil {
			return err
		}
	}
	s.setMemory(s.spillMem)
	s.spilled, s.indexRegion, s.lineRegion = true, region{}, region{}
	return nil
}

// dropSpillMem frees the memory of an earlier spill. The sender must not be reading from it.
func (s *segment) dropSpillMem() error {
	if s.spillMem == nil || s.spilled {
		return nil
	}
	s.spillMem = nil
	return s.freeSpillMem()
}

// admitSpilledLocked decides whether a line of n bytes may go into a spilled segment.
func (r *Ring) admitSpilledLocked(n, quota int) error {
	if r.growable {
		held := r.spilledBytesLocked()
		if held > 0 && held+n > r.maxSpillBytes*quota/100 {
			return ErrFull
		}
	}
	r.setCounter(counterSpilled, 1)
	return nil
}

// spilledBytesLocked returns how many bytes the spilled segments hold.
func (r *Ring) spilledBytesLocked() (n int) {
	if r.segment.spilled {
		n = r.oldestUsedBytesLocked()
	}
	for _, s := range r.extraSegments {
		if s.spilled {
			n += int(s.end) // only the oldest segment wraps around
		}
	}
	return n
}

// SpillErr returns why the ring keeps records only in memory, or nil if it writes all of them to its files.
func (r *Ring) SpillErr() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.spillErr
}

// OwnerHadSpilled reports whether the owner of a leftover had records only in memory when it ended. Those are then missing,
// though the files are undamaged.
func (r *Ring) OwnerHadSpilled() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.leftoverFile != nil && r.counters[counterSpilled] == packCounter(1)
}
