package ring

import (
	"errors"
	"os"
	"runtime/debug"
)

// A room is a part of the file that grows as it is used. Zeros are written where nothing was before, so
// that the disk has room for what is copied there, and pages come several at once, at a third of what
// page faults cost. The zero value has no limit.
type room struct {
	file *os.File
	base uint64 // of the part, in the file
	have uint64 // bytes from its beginning
	size uint64 // of the part
}

// A part begins with a page and doubles, up to steps that take about 15 µs of the log call that needs them.
const maxStep = 64 << 10

var zeros [maxStep]byte

// reach is called before bytes up to end, an offset in the part, are written to.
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

// reach makes room for so many bytes of index and of lines.
func (s *segment) reach(index, lines uint64) error {
	if err := s.indexRoom.reach(index); err != nil {
		return err
	}
	return s.lineRoom.reach(lines)
}

// fullDisk is a panic for Ring.write.
type fullDisk struct{ error }

// write runs f, which writes to the ring's memory under mu. If the file cannot take it the ring goes on
// in memory, and f runs again; f changes nothing that counts before its last store. An error means that
// there is no memory either, and nothing has changed.
//
// Room that a file has is no promise: where a file system copies on write, as btrfs and ZFS do, each
// change of a page may need new room. A full disk is then a fault of the processor, which ends a program
// that does not ask for a panic.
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

// moveToMemory copies what the file holds. The file stays as it is, for whoever drains it if the process
// dies; the mapping stays, too, since the sender may be reading from it.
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

// Fault is why the ring's file is not written any more, nil while it is. The records since then are in
// memory only.
func (r *Ring) Fault() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.fault
}
