//go:build unix

package ring

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// allowHoles does nothing: any file may have them.
func allowHoles(*os.File) {}

// mapFile maps size bytes of f, which may be shorter.
func mapFile(f *os.File, size int) (mem []byte, unmap func() error, err error) {
	mem, err = unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if errors.Is(err, unix.ENOMEM) {
		err = fmt.Errorf("%w: %d bytes: %w", ErrNoMemory, size, err)
	}
	if err != nil {
		return nil, nil, os.NewSyscallError("mmap", err)
	}
	// Left to itself the kernel reads ahead, here too where there is nothing to read: a worker of a few
	// lines then holds all of its buffer in memory.
	_ = unix.Madvise(mem, unix.MADV_RANDOM) // advice
	return mem, func() error { return unix.Munmap(mem) }, nil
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

// lockedExclusively reports whether another open file has what lock takes.
func lockedExclusively(f *os.File) bool {
	err := unix.Flock(int(f.Fd()), unix.LOCK_SH|unix.LOCK_NB)
	if err == nil {
		_ = unix.Flock(int(f.Fd()), unix.LOCK_UN) // closing the file does it too
	}
	return errors.Is(err, unix.EWOULDBLOCK)
}
