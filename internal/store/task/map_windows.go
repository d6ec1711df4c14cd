package task

import (
	"os"
	"syscall"
	"unsafe"
)

func mapFile(f *os.File) ([]byte, error) {
	mapping, err := syscall.CreateFileMapping(syscall.Handle(f.Fd()), nil, syscall.PAGE_READWRITE, 0, fileSize, nil)
	if err != nil {
		return nil, err
	}
	defer syscall.CloseHandle(mapping) // the view holds a reference
	address, err := syscall.MapViewOfFile(mapping, syscall.FILE_MAP_WRITE, 0, 0, fileSize)
	if err != nil {
		return nil, err
	}
	return unsafe.Slice((*byte)(unsafe.Add(nil, address)), fileSize), nil
}

func unmapFile(mem []byte) error { return syscall.UnmapViewOfFile(uintptr(unsafe.Pointer(&mem[0]))) }

// ownedByUser is always true: a relay's directory is in the user's profile.
func ownedByUser(string) bool { return true }
