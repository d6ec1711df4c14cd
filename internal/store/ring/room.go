package ring

import "os"

// A room is a region of the file that grows on demand. It is extended by writing zeros, which reserves the disk space
// and brings in several pages at once, at a third of the cost of page faults. The zero value has no limit.
type room struct {
	file *os.File
	base uint64 // offset of the region in the file
	have uint64 // bytes allocated so far
	size uint64 // maximum size of the region
}

// A region starts with one page and doubles, in steps of at most maxStep. Such a step adds about 15 µs to a log call.
const maxStep = 64 << 10

var zeros [maxStep]byte

// reach extends the region up to the offset end. Call it before writing there.
func (m *room) reach(end uint64) error {
	for m.have < min(end, m.size) {
		at := m.base + m.have
		step := min(max(m.have, pageSize), maxStep)
		step = min(step-at%pageSize, m.size-m.have)
		if _, err := m.file.WriteAt(zeros[:step], int64(at)); err != nil {
			return err
		}
		m.have += step
	}
	return nil
}

// reach extends the index and the data region to the given sizes.
func (s *segment) reach(index, lines uint64) error {
	if err := s.indexRoom.reach(index); err != nil {
		return err
	}
	return s.lineRoom.reach(lines)
}

// roomsIn returns the segment's regions in f, allocated as far as they are now.
func (s *segment) roomsIn(f *os.File) (index, lines room) {
	l := s.layout
	return room{file: f, base: pageSize, have: s.indexRoom.have, size: l.data() - pageSize},
		room{file: f, base: l.data(), have: s.lineRoom.have, size: l.capacity}
}
