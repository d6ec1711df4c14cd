package ring

import (
	"cmp"
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// writeBack moves what has spilled to disk, oldest first, as far as there is room. Log calls wait meanwhile: for one
// failed write while the disk is full, and once for the whole copy.
func (r *Ring) writeBack() {
	r.renameMu.Lock()
	defer r.renameMu.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.spillErr == nil || r.headerSegment.mem == nil {
		return
	}
	if r.writeBackHeaderLocked() != nil {
		r.createSpillMarkerLocked()
		return
	}
	for s, held := range r.segmentsLocked {
		if !s.spilled {
			continue
		}
		if s.writeBack(held) != nil {
			return
		}
		if s != r.segment && s != r.newestSegment() {
			_ = s.close() // AdvanceSegment reads it again
		}
	}
	r.spillErr = nil
	_ = r.accessOrSpill(func() { r.setCounter(counterSpilled, 0) })
}

// writeBackHeaderLocked makes the header in the file current, and creates that file if there has been no room for it.
func (r *Ring) writeBackHeaderLocked() error {
	if !r.headerSpilled {
		return nil
	}
	if r.headerSegment.file == nil {
		if err := filesystem.MkdirAll(filepath.Dir(r.Path()), 0o700); err != nil {
			return err
		}
		var held span // none, if the segment is retired
		if r.segment == r.headerSegment {
			held = r.oldestSpanLocked()
		}
		copy(r.headerSegment.mem, r.header)
		if err := r.headerSegment.writeBack(held); err != nil {
			return err
		}
	} else if err := r.writeHeader(r.headerSegment.file, r.header, 0); err != nil {
		return err
	}
	r.mappedCounters = countersIn(r.headerSegment.mappedMem)
	r.headerSpilled = false
	r.staleFiles = slices.DeleteFunc(r.staleFiles, tryRemove)
	_ = r.removeSpillMarkerLocked() // a marker that stays only makes the verdict unknown
	return nil
}

func (r *Ring) writeCounters(f *os.File) error {
	counters, _ := binary.Append(nil, binary.NativeEndian, r.counters[:])
	return r.writeHeader(f, counters, staticHeaderSize)
}

// writeHeader writes a part of the header at its offset.
func (r *Ring) writeHeader(f *os.File, part []byte, offset int64) error {
	_, err := f.WriteAt(part, offset)
	return cmp.Or(err, r.headerSegment.reserver.Reserve(f))
}

// writeBack writes a spilled segment to its file, and continues there. After an error it is still spilled.
func (s *segment) writeBack(held span) (err error) {
	s.indexRegion.allocated, s.lineRegion.allocated = s.extent(held)
	if s.file == nil {
		err = s.createFile(s.mem[:pageSize+s.indexRegion.allocated])
	} else {
		err = s.overwrite()
	}
	if err != nil {
		s.indexRegion, s.lineRegion = region{}, region{}
	}
	s.takenBytes = max(s.takenBytes, s.indexRegion.allocated+s.lineRegion.allocated)
	s.spilled = err != nil
	return err
}

// extent returns how many bytes from the start of the index, and of the data, are in use.
func (s *segment) extent(held span) (index, lines uint64) {
	index = min(held.end-s.first, s.layout.slots) * slotSize
	switch {
	case held.from == held.end:
		return index, 0
	case s.begin >= s.end: // the lines wrap around
		return index, s.layout.capacity
	}
	return index, s.end
}

// overwrite updates the segment's file. The records that it still holds are rewritten with the same bytes, so a kill
// cannot damage them.
func (s *segment) overwrite() error {
	// Save the header's counters first, or NFS may drop them together with a refused write.
	if err := s.reserver.Reserve(s.file); err != nil {
		return err
	}
	before, err := s.file.Stat()
	if err != nil {
		return err
	}
	index, lines := s.regionsIn(s.file)
	err = s.writeLines(s.file)
	if err == nil {
		_, err = s.file.WriteAt(s.index[:index.allocated], int64(index.base))
	}
	if err := cmp.Or(err, s.reserver.Reserve(s.file)); err != nil {
		_ = s.file.Truncate(before.Size()) // the collector may need that space
		return err
	}
	s.setMemory(s.mappedMem)
	s.indexRegion, s.lineRegion = index, lines
	return nil
}

// writeLines writes the allocated part of the data region to f.
//
// On a full disk a local write stops at its first new page, but an NFS client would send all the megabytes, at every
// attempt. So there the last byte goes ahead, to find out whether the server has room.
func (s *segment) writeLines(f *os.File) error {
	lines, base := s.data[:s.lineRegion.allocated], int64(s.layout.dataOffset())
	rest := s.untaken(s.indexRegion.allocated + s.lineRegion.allocated)
	if err := s.share.take(rest); err != nil {
		return err
	}
	if s.reserver != nil && len(lines) > 0 {
		last := len(lines) - 1
		_, err := f.WriteAt(lines[last:], base+int64(last))
		if err := cmp.Or(err, s.reserver.Reserve(f)); err != nil {
			return err
		}
	}
	// Other workers may be writing back too, so check after each piece that the rest still has room.
	written := 0
	for piece := range slices.Chunk(lines, writeBackPiece) {
		if _, err := f.WriteAt(piece, base+int64(written)); err != nil {
			return err
		}
		written += len(piece)
		if err := s.share.take(min(rest, uint64(len(lines)-written))); err != nil {
			return err
		}
	}
	return nil
}

const writeBackPiece = 256 << 10
