package filesystem

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Files that root creates in another user's log directory are chowned to that user, so that one run with sudo does not lock
// a service out of its own log.

// OpenFile is like os.OpenFile, but a file that root creates belongs to the owner of its directory. As on Unix, on Windows a
// mode without group and other permissions makes the file private, and the file can be renamed or removed while it is open.
func OpenFile(path string, flag int, mode fs.FileMode) (*os.File, error) {
	return openInheritingOwner(hostFS{}, path, flag, mode)
}

// CreateEmpty creates a private, empty file as OpenFile does, for another library to open. It ignores errors, which that library
// will report.
func CreateEmpty(path string) {
	if f, err := OpenFile(path, os.O_RDONLY|os.O_CREATE|os.O_EXCL, 0o600); err == nil {
		_ = f.Close()
	}
}

// MkdirAll is like os.MkdirAll, but the directories that root creates belong to the owner of their parent. Mode 0700 makes
// them private on Windows too.
func MkdirAll(path string, mode fs.FileMode) error { return mkdirInheritingOwner(hostFS{}, path, mode) }

// ChownTree chowns root's files and directories below dir to the owner of dir. Use it for files that other libraries create.
func ChownTree(dir string) {
	owner, ok := nonRootOwner(hostFS{}, dir)
	if !ok {
		return
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return
	}
	defer root.Close()
	_ = fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && (entry.IsDir() || entry.Type().IsRegular()) {
			chownPath(root, name, owner)
		}
		return nil
	})
}

// fileTree is an os.Root, or the whole file system.
type fileTree interface {
	OpenFile(name string, flag int, mode fs.FileMode) (*os.File, error)
	MkdirAll(name string, mode fs.FileMode) error
	Stat(name string) (fs.FileInfo, error)
}

type hostFS struct{}

func (hostFS) OpenFile(name string, flag int, mode fs.FileMode) (*os.File, error) {
	return openFile(name, flag, mode)
}
func (hostFS) MkdirAll(name string, mode fs.FileMode) error { return mkdirAll(name, mode) }
func (hostFS) Stat(name string) (fs.FileInfo, error)        { return os.Stat(name) }

// nonRootOwner returns the owner of a directory, if this process is root and that owner is not.
func nonRootOwner(in fileTree, dir string) (Owner, bool) {
	if os.Geteuid() != 0 {
		return Owner{}, false
	}
	info, err := infoOf(in.Stat(dir))
	return info.Owner, err == nil && info.Owner.User != 0
}

func openInheritingOwner(in fileTree, name string, flag int, mode fs.FileMode) (*os.File, error) {
	if flag&os.O_CREATE == 0 {
		return in.OpenFile(name, flag, mode)
	}
	owner, ok := nonRootOwner(in, filepath.Dir(name))
	if !ok {
		return in.OpenFile(name, flag, mode)
	}
	f, err := in.OpenFile(name, flag|os.O_EXCL, mode)
	if errors.Is(err, fs.ErrExist) { // an existing file keeps its owner
		return in.OpenFile(name, flag, mode)
	}
	if err == nil {
		chownIfRootOwned(f, owner)
	}
	return f, err
}

func mkdirInheritingOwner(in fileTree, name string, mode fs.FileMode) error {
	parent := filepath.Dir(name)
	if _, err := in.Stat(name); !errors.Is(err, fs.ErrNotExist) || os.Geteuid() != 0 || parent == name {
		return in.MkdirAll(name, mode)
	}
	if err := mkdirInheritingOwner(in, parent, mode); err != nil {
		return err
	}
	if err := in.MkdirAll(name, mode); err != nil {
		return err
	}
	if owner, ok := nonRootOwner(in, parent); ok {
		chownPath(in, name, owner)
	}
	return nil
}

func chownPath(in fileTree, name string, owner Owner) {
	if f, err := in.OpenFile(name, os.O_RDONLY|openFlags, 0); err == nil {
		chownIfRootOwned(f, owner)
		_ = f.Close()
	}
}
