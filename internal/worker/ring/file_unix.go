//go:build linux || darwin || freebsd || netbsd || openbsd || dragonfly

package ring

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/internal/format/wire"
)

// Supported tells whether Create can work on this system.
const Supported = true

// Create returns a ring in a new file at path, with up to size bytes for lines. The file takes the room
// that its records need. It is locked for as long as the process lives. Whoever finds it finds a ring, or
// an empty file if the process died before it could write the header.
func Create(path string, size int, owner Owner) (*Ring, error) {
	info, err := newInfo(size, owner)
	if err != nil {
		return nil, fmt.Errorf("create buffer file: %w", err)
	}
	f, err := createLocked(path)
	if err != nil {
		return nil, fmt.Errorf("create buffer file: %w", err)
	}
	r := &Ring{info: info, tail: wire.AppendTail(nil, owner.Identity), sums: true, file: f, path: path}
	if err = r.fill(); err != nil {
		_ = os.Remove(path)
		_ = r.Close()
		if errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) || errors.Is(err, unix.EFBIG) {
			err = fmt.Errorf("%w %s: %w", ErrNoSpace, path, err)
		}
		return nil, fmt.Errorf("create buffer file: %w", err)
	}
	return r, nil
}

// createLocked makes an empty file and locks it. Between the two a drainer may have taken it for one that
// a dead process has left, and removed it: then once more.
func createLocked(path string) (*os.File, error) {
	for {
		f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL|openFlags, 0o600) // and O_CLOEXEC
		if err != nil {
			return nil, err
		}
		if err := lock(f, true); err != nil {
			_ = os.Remove(path)
			_ = f.Close()
			return nil, err
		}
		if same, err := isAt(f, path); err == nil && same {
			return f, nil
		}
		_ = f.Close()
	}
}

// fill maps the file as long as it may become, and makes an empty ring with room for a first record.
func (r *Ring) fill() error {
	l := r.info.layout
	if l.size() > uint64(maxInt) {
		return fmt.Errorf("%w: %d bytes", ErrNoMemory, l.size())
	}
	header, err := r.info.header()
	if err != nil {
		return err
	}
	if _, err := r.file.WriteAt(header, 0); err != nil { // in one write: who finds a header finds all of it
		return err
	}
	mem, err := unix.Mmap(int(r.file.Fd()), 0, int(l.size()), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if errors.Is(err, unix.ENOMEM) {
		err = fmt.Errorf("%w: %d bytes: %w", ErrNoMemory, l.size(), err)
	}
	if err != nil {
		return os.NewSyscallError("mmap", err)
	}
	r.closers = append(r.closers, func() error { return unix.Munmap(mem) })
	// Left to itself the kernel reads ahead, here too where there is nothing to read: a worker of a few
	// lines then holds all of its buffer in memory.
	_ = unix.Madvise(mem, unix.MADV_RANDOM) // advice
	r.use(mem)
	r.indexRoom = room{file: r.file, base: pageSize, size: uint64(len(r.index))}
	r.lineRoom = room{file: r.file, base: l.data(), size: uint64(len(r.data))}
	return attempt(func() { r.indexRoom.reach(1); r.lineRoom.reach(1) })
}

// allocate takes memory from the system, and tells how it is given back.
func allocate(size int) (mem []byte, free func() error, err error) {
	mem, err = unix.Mmap(-1, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return nil, nil, os.NewSyscallError("mmap", err)
	}
	return mem, func() error { return unix.Munmap(mem) }, nil
}

// lock takes the file for this process; if another one has it, it waits or returns ErrOwned. The lock goes
// with the open file: a child that is executed does not inherit it, and the kernel releases it when the
// process is killed.
func lock(f *os.File, wait bool) error {
	how := unix.LOCK_EX
	if !wait {
		how |= unix.LOCK_NB
	}
	for {
		switch err := unix.Flock(int(f.Fd()), how); {
		case err == nil:
			return nil
		case errors.Is(err, unix.EINTR):
		case errors.Is(err, unix.EWOULDBLOCK):
			return ErrOwned
		default:
			return os.NewSyscallError("flock", err)
		}
	}
}

const openFlags = unix.O_NOFOLLOW
