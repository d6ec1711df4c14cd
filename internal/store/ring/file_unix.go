//go:build unix

package ring

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// makeSparse does nothing: any file can be sparse.
func makeSparse(*os.File) {}

// mapFile maps size bytes of f, which may be shorter.
func mapFile(f *os.File, size int) (mem []byte, unmap func() error, err error) {
	mem, err = unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if errors.Is(err, unix.ENOMEM) {
		err = fmt.Errorf("%w: %d bytes: %w", ErrNoMemory, size, err)
	}
	if err != nil {
		return nil, nil, os.NewSyscallError("mmap", err)
	}
	// By default the kernel reads ahead, even in holes. A worker that logs a few lines would then hold its whole buffer
	// in memory.
	_ = unix.Madvise(mem, unix.MADV_RANDOM) // best effort
	return mem, func() error { return unix.Munmap(mem) }, nil
}

// explainError adds advice for the user to a file system error.
func explainError(err error, path string) error {
	var call *os.SyscallError
	switch {
	case errors.Is(err, unix.ENOSPC), errors.Is(err, unix.EDQUOT), errors.Is(err, unix.EFBIG):
		return fmt.Errorf("%w %s: %w", ErrNoSpace, path, err)
	case errors.As(err, &call) && !errors.Is(err, ErrNoMemory):
		return fmt.Errorf("%w: buffers need flock and shared mmap, which the file system of %s does not provide: set LOGBRAID_BUFFER_DIR to a directory on a local disk",
			err, filepath.Dir(path))
	}
	return err
}

// diskUsage returns the space that a sparse file takes.
func diskUsage(info os.FileInfo) uint64 { return uint64(info.Sys().(*syscall.Stat_t).Blocks) * 512 }

// touch sets the modification time by the file system's own clock.
func touch(f *os.File) { _ = unix.Utimes(f.Name(), nil) }

func deviceOf(path string) string {
	var st unix.Stat_t
	_ = unix.Stat(path, &st) // an error shows up when the path is used
	return fmt.Sprint(st.Dev)
}

// allocate gets memory from the operating system, and returns a function that frees it.
func allocate(size int) (mem []byte, free func() error, err error) {
	mem, err = unix.Mmap(-1, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return nil, nil, os.NewSyscallError("mmap", err)
	}
	return mem, func() error { return unix.Munmap(mem) }, nil
}
