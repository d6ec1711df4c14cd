package filesystem

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"golang.org/x/sys/windows"
)

// Files are opened with FILE_SHARE_DELETE, so a file that another process may rename is never opened with package os. A
// file is renamed before it is removed. Otherwise a rotated file that a reader holds keeps its name after compression,
// although it can no longer be opened. A rename or removal is retried for two seconds, which outlasts a virus scanner.

// NoFollow is a flag of OpenFile: a symbolic link at the end of the path is not followed.
const NoFollow = windows.FILE_FLAG_OPEN_REPARSE_POINT

const shareAll = windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE | windows.FILE_SHARE_DELETE

var (
	lastNTStatus = windows.NewLazySystemDLL("ntdll.dll").NewProc("RtlGetLastNtStatus")
	reOpenFile   = windows.NewLazySystemDLL("kernel32.dll").NewProc("ReOpenFile")
)

func openFile(path string, flag int, mode fs.FileMode) (f *os.File, err error) {
	how := openArgs{access: windows.FILE_GENERIC_READ, disposition: windows.OPEN_EXISTING, flags: uint32(flag & NoFollow)}
	switch {
	case flag&(os.O_WRONLY|os.O_RDWR|os.O_CREATE) == 0:
		how.flags |= windows.FILE_FLAG_BACKUP_SEMANTICS // it may be a directory
	case flag&(os.O_APPEND|os.O_TRUNC) == os.O_APPEND:
		how.access |= windows.FILE_GENERIC_WRITE &^ windows.FILE_WRITE_DATA // that leaves FILE_APPEND_DATA
	default:
		how.access |= windows.FILE_GENERIC_WRITE
	}
	if flag&os.O_CREATE != 0 {
		how.disposition = windows.OPEN_ALWAYS
		if flag&os.O_EXCL != 0 {
			how.disposition = windows.CREATE_NEW
		}
		if isPrivate(mode) {
			how.security, err = PrivateAttributes()
		}
	}
	if err == nil {
		f, err = how.open(path)
	}
	if err == nil && flag&os.O_TRUNC != 0 {
		if err := f.Truncate(0); err != nil {
			return nil, errors.Join(err, f.Close())
		}
	}
	return f, err
}

// openArgs holds the arguments of CreateFile.
type openArgs struct {
	access, disposition, flags uint32
	security                   *windows.SecurityAttributes
}

func (o openArgs) open(path string) (*os.File, error) {
	name, err := windows.UTF16PtrFromString(path)
	if err == nil {
		err = lastNTStatus.Find()
	}
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	runtime.LockOSThread() // the last NT status is per thread
	defer runtime.UnlockOSThread()
	h, err := windows.CreateFile(name, o.access, shareAll, o.security, o.disposition, o.flags, 0)
	if err == windows.ERROR_ACCESS_DENIED {
		// On FAT and SMB a removed file keeps its name until the last handle is closed.
		if status, _, _ := lastNTStatus.Call(); windows.NTStatus(status) == windows.STATUS_DELETE_PENDING {
			err = windows.ERROR_FILE_NOT_FOUND
		}
	}
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(h), path), nil
}

// lstat gets the information from an open handle. The result of os.Lstat loads the file's identity lazily, by name, and
// os.SameFile hides a failure to load it.
func lstat(path string) (fs.FileInfo, error) {
	f, err := openArgs{disposition: windows.OPEN_EXISTING, flags: NoFollow | windows.FILE_FLAG_BACKUP_SEMANTICS}.open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.Stat()
}

// inUseTimeout is long enough to outlast a virus scanner, an indexer, or a reader of a small file.
const inUseTimeout = 2 * time.Second

// retryWhileOpen retries a rename or removal that an open handle may be blocking. If the open file is the target of a
// rename, Windows reports "access denied".
func retryWhileOpen(do func() error) error {
	began := time.Now()
	for pause := time.Millisecond; ; pause = min(2*pause, 20*time.Millisecond) {
		err := do()
		inUse := errors.Is(err, windows.ERROR_SHARING_VIOLATION) || errors.Is(err, windows.ERROR_ACCESS_DENIED)
		if !inUse || time.Since(began) > inUseTimeout {
			return err
		}
		time.Sleep(pause)
	}
}

// unlink renames a file before it removes it. On FAT and SMB a removed file keeps its name until the last reader has closed
// it. A rotated file would then seem to still exist, and its compressed copy would be deleted as unfinished.
func unlink(name string, rename func(from, to string) error, remove func(string) error) error {
	doomed := filepath.Join(filepath.Dir(name), ".removed-"+rand.Text())
	if err := retryWhileOpen(func() error { return rename(name, doomed) }); err != nil {
		return err
	}
	err := retryWhileOpen(func() error { return remove(doomed) })
	if err != nil {
		_ = rename(doomed, name)
	}
	return err
}

// renameBlocked tries to open the file with the access that a rename needs.
func renameBlocked(path string) bool {
	f, err := openArgs{access: windows.DELETE, disposition: windows.OPEN_EXISTING, flags: NoFollow}.open(path)
	if err == nil {
		f.Close()
	}
	return errors.Is(err, windows.ERROR_SHARING_VIOLATION)
}

// Truncate uses a second handle: one that was opened with os.O_APPEND may do nothing but append.
func (h osHandle) Truncate(size int64) error {
	second, _, err := reOpenFile.Call(h.Fd(), windows.GENERIC_WRITE, shareAll, 0)
	if windows.Handle(second) == windows.InvalidHandle {
		return &fs.PathError{Op: "truncate", Path: h.Name(), Err: err}
	}
	f := os.NewFile(second, h.Name())
	return errors.Join(f.Truncate(size), f.Close())
}
