package ring

import (
	"cmp"
	"os"
)

// A region is a range of the file that grows on demand. It is extended by writing zeros, which reserves the disk space
// (on NFS, once they are synced) and brings in several pages at once, at a third of the cost of page faults. It starts with
// one page. The zero value has no limit.
type region struct {
	file      *os.File
	base      uint64 // offset of the region in the file
	allocated uint64 // bytes allocated so far
	size      uint64 // maximum size of the region
}

// growSteps bounds the steps in which a region doubles. Both are multiples of pageSize.
type growSteps struct{ least, most uint64 }

var (
	// smallSteps add at most about 15 µs to a log call.
	smallSteps = growSteps{least: pageSize, most: 64 << 10}
	// syncedSteps are for NFS, where the log call waits for the server at each step.
	syncedSteps = growSteps{least: 64 << 10, most: 4 << 20}
)

var zeros [64 << 10]byte

// growTo writes zeros until the region reaches the offset end.
func (r *region) growTo(end uint64, steps growSteps) error {
	for r.allocated < min(end, r.size) {
		at := r.base + r.allocated
		step := min(max(r.allocated, steps.least), steps.most)
		step = min(step-at%pageSize, r.size-r.allocated)
		if err := writeZeros(r.file, at, at+step); err != nil {
			return err
		}
		r.allocated += step
	}
	return nil
}

func writeZeros(f *os.File, from, end uint64) error {
	const chunk = uint64(len(zeros))
	for at := from; at < end; at += chunk {
		if _, err := f.WriteAt(zeros[:min(chunk, end-at)], int64(at)); err != nil {
			return err
		}
	}
	return nil
}

// growTo extends the index and the data region to the given sizes. Call it before writing there. After an error the
// regions are unchanged.
func (s *segment) growTo(indexEnd, linesEnd uint64) error {
	if !s.isMapped() {
		return nil
	}
	size := max(indexEnd, s.indexRegion.allocated) + max(linesEnd, s.lineRegion.allocated)
	if err := s.share.take(s.untaken(size)); err != nil {
		return err
	}
	s.takenBytes = max(s.takenBytes, size)
	steps := smallSteps
	if s.reserver != nil {
		steps = syncedSteps
	}
	// Save the records first. NFS sends adjacent pages in one request, and drops them all if that is refused.
	if err := s.reserver.Reserve(s.file); err != nil {
		return err
	}
	index, lines := s.indexRegion, s.lineRegion
	if err := cmp.Or(index.growTo(indexEnd, steps), lines.growTo(linesEnd, steps), s.reserver.Reserve(s.file)); err != nil {
		return err
	}
	s.indexRegion, s.lineRegion = index, lines
	return nil
}

// regionsIn returns the segment's regions in f, allocated as far as they are now.
func (s *segment) regionsIn(f *os.File) (index, lines region) {
	l := s.layout
	return region{file: f, base: pageSize, allocated: s.indexRegion.allocated, size: l.dataOffset() - pageSize},
		region{file: f, base: l.dataOffset(), allocated: s.lineRegion.allocated, size: l.capacity}
}
