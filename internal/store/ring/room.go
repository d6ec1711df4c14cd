package ring

import (
	"errors"
	"os"
	"runtime/debug"
)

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

// fullDisk is a panic value that Ring.write recovers.
type fullDisk struct{ error }

// write runs f, which writes to the ring's memory under mu. If the file cannot be written, the ring falls back to
// memory and f runs again, so f must have no visible effect before its last store. An error means that the fallback
// failed too, and nothing has changed.
//
// Allocated space is no guarantee: on a copy-on-write file system such as btrfs or ZFS, every change of a page may need
// new space. A full disk then causes a memory fault, which kills the program unless it has asked for a panic.
func (r *Ring) write(f func()) error {
	if r.base.file == nil || r.fault != nil {
		f()
		return nil
	}
	fault := attempt(f)
	if fault == nil {
		return nil
	}
	if err := r.moveToMemory(); err != nil {
		return err
	}
	r.fault = fault
	f()
	return nil
}

func attempt(f func()) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		switch v := recover().(type) {
		case nil:
		case fullDisk:
			err = v.error
		case interface{ Addr() uintptr }: // of the page that cannot be written
			err = errors.New("cannot write a mapped page: the disk may be full")
		default:
			panic(v)
		}
	}()
	f()
	return nil
}

// moveToMemory copies the file's contents into memory. The file is left unchanged, to be drained if the process dies.
// The mapping stays too, since the sender may be reading from it.
func (r *Ring) moveToMemory() error {
	if s := r.newest(); s != r.base {
		if err := s.read(s.file); err != nil {
			return err
		}
	}
	if err := r.base.read(r.base.file); err != nil {
		return err
	}
	r.numbers = numbersIn(r.base.mem)
	return nil
}

// Fault returns why the ring stopped writing its file, or nil. Records appended since then are only in memory.
func (r *Ring) Fault() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.fault
}
