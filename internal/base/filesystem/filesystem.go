// Package filesystem is the minimal file system interface that the log directory needs, so that a test can make any single
// call fail. OS is the real implementation. The package also has portable helpers for opening, renaming and locking files
// and for setting their owner.
package filesystem

import (
	"io"
	"io/fs"
	"time"
)

// FS opens and locks directories. All methods of FS, Root and Handle are safe for concurrent use.
type FS interface {
	// Open opens the directory at path. It creates the directory and its parents (0750) if they are missing, and fsyncs the
	// new entries.
	Open(path string) (Root, error)
	// Stat describes the file or directory at path, following symbolic links. If path is a link, Mode also has
	// fs.ModeSymlink.
	Stat(path string) (Info, error)
	// BootID returns an id of the current boot and, if possible, of the current mount of path's file system. While the id is
	// unchanged, no written data can have been lost to a power failure. It is empty if unknown.
	BootID(path string) string
	// SameBoot reports whether boot, an earlier result of BootID for path, is still current.
	SameBoot(path, boot string) bool
	// IsNFS reports whether a failed write below path may be reported only by a sync, when its bytes are gone. See [IsNFS].
	IsNFS(path string) bool
	// Lock takes an exclusive lock on the lock file at path. It returns ErrLocked if the lock is already held.
	Lock(path string) (Lock, error)
}

// Root is an open directory tree. It keeps referring to the same directory even if that is moved or its path is reused.
// Names are relative and slash-separated, and cannot escape the tree.
type Root interface {
	// Open opens a regular file. With os.O_CREATE it creates a missing file (0640) and its parent directories. It is an
	// error if the last element of name is a symbolic link.
	Open(name string, flag int) (Handle, error)
	// Mkdir creates a directory (0700) unless it exists.
	Mkdir(name string) error
	// Lstat describes the file without following a symbolic link.
	Lstat(name string) (Info, error)
	// List returns the names of a directory's entries, in any order.
	List(dir string) ([]string, error)
	// Rename renames oldname to newname, replacing any existing file.
	Rename(oldname, newname string) error
	// RenameNoReplace renames a file within its directory, and fails with [fs.ErrExist] if newname exists. That is atomic on
	// Linux's local file systems. Elsewhere it can replace a file that appears during the call.
	RenameNoReplace(oldname, newname string) error
	Remove(name string) error
	// SetModTime sets the modification time.
	SetModTime(name string, t time.Time) error
	// SetAccess sets a regular file's permissions and, as far as the process is allowed to, its owner. A missing file is
	// first created as private, so that no other user can open it in the meantime.
	SetAccess(name string, mode fs.FileMode, owner Owner) error
	// Sync fsyncs a directory's entries.
	Sync(dir string) error
	Close() error
}

// Handle is an open file.
type Handle interface {
	io.Writer // appends; requires os.O_APPEND
	io.ReaderAt
	io.WriterAt // without os.O_APPEND
	Truncate(size int64) error
	// Sync fsyncs the file's content and length.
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

	ChangeTime time.Time // of the last change to its content or attributes; zero except on Linux
}

// Owner is a file's user and group; zero where the system has none.
type Owner struct{ User, Group int }

// FileID identifies a file on one machine. The zero value means that the file system provides no identity.
type FileID struct{ Device, Inode uint64 }
