// Package filesystem is what the log directory needs of a file system, and no more, so that a test can make every single
// call fail. OS is the real one.
package filesystem

import (
	"io"
	"io/fs"
	"time"
)

// FS opens and locks directories. All methods of FS, Root and Handle may be called by several goroutines.
type FS interface {
	// Open opens the directory at path. It and its parents are made (0750) where they are missing, and are then on the disk.
	Open(path string) (Root, error)
	// Stat describes the file or directory that path leads to. Mode has fs.ModeSymlink as well if path is a symbolic link.
	Stat(path string) (Info, error)
	// Boot names this start of the system, and if possible this mount of the file system that path is on. While it is the same,
	// nothing that was written can have been lost to a power cut. Empty: not known.
	Boot(path string) string
	// SameBoot reports whether what Boot has said of path before still holds.
	SameBoot(path, boot string) bool
	// Lock takes the lock file at path for this caller alone. It returns ErrLocked when another has it.
	Lock(path string) (Lock, error)
}

// Root is an open directory with all that is below it. It stays that directory, wherever its path leads later. Names are
// relative, with slashes, and never lead out of it.
type Root interface {
	// Open opens a regular file; with os.O_CREATE it is made (0640) if missing, and so are the directories above it. A
	// symbolic link at the end of name is an error.
	Open(name string, flag int) (Handle, error)
	// Mkdir makes a directory (0700) unless there is one.
	Mkdir(name string) error
	// Lstat describes the file itself, also if it is a symbolic link.
	Lstat(name string) (Info, error)
	// List names everything in a directory, in any order.
	List(dir string) ([]string, error)
	// Rename replaces what newname names.
	Rename(oldname, newname string) error
	Remove(name string) error
	// SetTime sets the time of the last modification.
	SetTime(name string, t time.Time) error
	// SetAccess gives a regular file permissions and, as far as the process may, an owner. A missing one is made, and nobody
	// else can open it before.
	SetAccess(name string, mode fs.FileMode, owner Owner) error
	// Sync forces a directory's entries to the disk.
	Sync(dir string) error
	Close() error
}

// Handle is an open file.
type Handle interface {
	io.Writer // at the end, with os.O_APPEND
	io.ReaderAt
	io.WriterAt // without os.O_APPEND
	Truncate(size int64) error
	// Sync forces content and length to the disk.
	Sync() error
	Stat() (Info, error)
	Close() error
}

// Info describes a file or directory.
type Info struct {
	Size    int64
	ID      FileID
	Mode    fs.FileMode
	ModTime time.Time
	Owner   Owner
}

// Owner is a file's user and group; zero where the system has none.
type Owner struct{ User, Group int }

// FileID tells files of one machine apart. The zero value means that the file system does not say.
type FileID struct{ Device, Inode uint64 }
