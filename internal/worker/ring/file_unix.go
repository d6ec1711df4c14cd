//go:build linux || darwin || freebsd || netbsd || openbsd || dragonfly

package ring

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Supported tells whether Create can work on this system.
const Supported = true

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

// create gives the segment a new, locked file that begins with start and has the lines that it holds. It maps
// the file as long as it may become. After an error the segment is as it was.
func (s *segment) create(start []byte) (err error) {
	l := s.layout
	if l.size() > uint64(maxInt) {
		return fmt.Errorf("%w: %d bytes", ErrNoMemory, l.size())
	}
	f, err := createLocked(s.name)
	if err != nil {
		return explain(err, s.name)
	}
	defer func() {
		if err != nil {
			_ = os.Remove(s.name)
			_ = f.Close()
			err = explain(err, s.name)
		}
	}()
	if _, err := f.WriteAt(start, 0); err != nil { // in one write: who finds a header finds all of it
		return err
	}
	if _, err := f.WriteAt(s.data[:s.lineRoom.have], int64(l.data())); err != nil {
		return err
	}
	index := room{file: f, base: pageSize, have: s.indexRoom.have, size: l.data() - pageSize}
	lines := room{file: f, base: l.data(), have: s.lineRoom.have, size: l.capacity}
	if err := cmp.Or(index.reach(1), lines.reach(1)); err != nil {
		return err
	}
	mem, err := unix.Mmap(int(f.Fd()), 0, int(l.size()), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if errors.Is(err, unix.ENOMEM) {
		err = fmt.Errorf("%w: %d bytes: %w", ErrNoMemory, l.size(), err)
	}
	if err != nil {
		return os.NewSyscallError("mmap", err)
	}
	// Left to itself the kernel reads ahead, here too where there is nothing to read: a worker of a few
	// lines then holds all of its buffer in memory.
	_ = unix.Madvise(mem, unix.MADV_RANDOM) // advice
	s.use(mem)
	s.file, s.indexRoom, s.lineRoom = f, index, lines
	s.closers = append(s.closers, func() error { return unix.Munmap(mem) }, f.Close)
	return nil
}

// explain adds to a file system's error what a user can do about it.
func explain(err error, path string) error {
	var call *os.SyscallError
	switch {
	case errors.Is(err, unix.ENOSPC), errors.Is(err, unix.EDQUOT), errors.Is(err, unix.EFBIG):
		return fmt.Errorf("%w %s: %w", ErrNoSpace, path, err)
	case errors.As(err, &call) && !errors.Is(err, ErrNoMemory):
		return fmt.Errorf("%w: buffers need flock and shared mmap, which the file system of %s does not provide: set LOGBRAID_BUFFER_DIR to a directory on a local disk", err, filepath.Dir(path))
	}
	return err
}

// touch sets the modification time by the file system's own clock.
func touch(f *os.File) { _ = unix.Utimes(f.Name(), nil) }

func deviceOf(path string) string {
	var st unix.Stat_t
	_ = unix.Stat(path, &st) // who uses the path finds the error
	return fmt.Sprint(st.Dev)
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
