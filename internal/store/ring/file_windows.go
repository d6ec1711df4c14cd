package ring

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

// makeSparse makes the file sparse, since a mapping extends it to its full length. On FAT it takes all that space.
func makeSparse(f *os.File) {
	var n uint32
	_ = windows.DeviceIoControl(windows.Handle(f.Fd()), windows.FSCTL_SET_SPARSE, nil, 0, nil, 0, &n, nil)
}

// mapFile maps size bytes of f. Writes outlive the process, since the pages belong to the file cache.
func mapFile(f *os.File, size int) (mem []byte, unmap func() error, err error) {
	mapping, err := windows.CreateFileMapping(
		windows.Handle(f.Fd()), nil, windows.PAGE_READWRITE, uint32(uint64(size)>>32), uint32(size), nil)
	if err != nil {
		return nil, nil, os.NewSyscallError("CreateFileMapping", err)
	}
	defer windows.CloseHandle(mapping) // the view holds a reference
	address, err := windows.MapViewOfFile(mapping, windows.FILE_MAP_WRITE, 0, 0, uintptr(size))
	if errors.Is(err, windows.ERROR_NOT_ENOUGH_MEMORY) {
		err = fmt.Errorf("%w: %d bytes: %w", ErrNoMemory, size, err)
	}
	if err != nil {
		return nil, nil, os.NewSyscallError("MapViewOfFile", err)
	}
	return bytesAt(address, size), func() error { return windows.UnmapViewOfFile(address) }, nil
}

// allocate gets memory from the operating system, and returns a function that frees it.
func allocate(size int) (mem []byte, free func() error, err error) {
	address, err := windows.VirtualAlloc(0, uintptr(size), windows.MEM_RESERVE|windows.MEM_COMMIT, windows.PAGE_READWRITE)
	if err != nil {
		return nil, nil, os.NewSyscallError("VirtualAlloc", err)
	}
	return bytesAt(address, size), func() error { return windows.VirtualFree(address, 0, windows.MEM_RELEASE) }, nil
}

// bytesAt returns a slice of memory outside the Go heap.
func bytesAt(address uintptr, size int) []byte {
	return unsafe.Slice((*byte)(unsafe.Add(nil, address)), size)
}

// explainError adds advice for the user to a file system error.
func explainError(err error, path string) error {
	var call *os.SyscallError
	switch {
	case errors.Is(err, windows.ERROR_DISK_FULL),
		errors.Is(err, windows.ERROR_HANDLE_DISK_FULL),
		errors.Is(err, windows.ERROR_DISK_QUOTA_EXCEEDED):
		return fmt.Errorf("%w %s: %w", ErrNoSpace, path, err)
	case errors.As(err, &call) && !errors.Is(err, ErrNoMemory):
		return fmt.Errorf("%w: buffers need file locks and file mappings, which the file system of %s does not provide: set LOGBRAID_BUFFER_DIR to a directory on a local disk",
			err, filepath.Dir(path))
	}
	return err
}

// diskUsage returns the most space that a file can take: a listing does not show how much of it is sparse.
func diskUsage(info os.FileInfo) uint64 { return uint64(info.Size()) }

// touch sets the modification time, which writes to a mapping do not update.
func touch(f *os.File) {
	now := windows.NsecToFiletime(time.Now().UnixNano())
	_ = windows.SetFileTime(windows.Handle(f.Fd()), nil, nil, &now)
}

// deviceOf is the same for all network drives: the server manages their locks, however a drive is connected.
func deviceOf(string) string { return "network" }
