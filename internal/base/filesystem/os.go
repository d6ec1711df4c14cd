package filesystem

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"syscall"
	"time"
)

// OS is the operating system's file system.
type OS struct{}

// Open implements [FS].
func (OS) Open(path string) (Root, error) {
	if err := mkdirAllSynced(path); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(path)
	if err != nil {
		return nil, err
	}
	return osRoot{root}, nil
}

// mkdirAllSynced is like os.MkdirAll, but fsyncs the parent of each directory that it creates.
func mkdirAllSynced(path string) error {
	if fi, err := os.Stat(path); err == nil && fi.IsDir() {
		return nil
	}
	parent := filepath.Dir(path)
	if parent != path {
		if err := mkdirAllSynced(parent); err != nil {
			return err
		}
	}
	if err := os.Mkdir(path, 0o750); err != nil && !os.IsExist(err) {
		return err
	}
	f, err := os.Open(parent)
	if errors.Is(err, fs.ErrPermission) {
		return nil // the parent is writable but not readable, so it cannot be synced
	}
	if err != nil {
		return err
	}
	defer f.Close()
	return syncDir(f)
}

// Stat implements [FS].
func (OS) Stat(path string) (Info, error) {
	entry, err := os.Lstat(path)
	if err != nil {
		return Info{}, err
	}
	info, err := infoOf(os.Stat(path))
	info.Mode |= entry.Mode() & fs.ModeSymlink
	return info, err
}

// osRoot wraps an os.Root, so that no name can escape the directory.
type osRoot struct{ *os.Root }

func (r osRoot) Open(name string, flag int) (Handle, error) {
	f, err := r.openRegular(name, flag, 0o640)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err != nil {
		f.Close()
		return nil, err
	}
	return osHandle{f, &burstDetector{startSize: info.Size(), startTime: time.Now()}}, nil
}

func (r osRoot) SetAccess(name string, mode fs.FileMode, owner Owner) error {
	f, err := r.openRegular(name, os.O_RDONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	current, err := infoOf(f.Stat())
	if err != nil {
		return err
	}
	if current.Owner.Group != owner.Group && f.Chown(-1, owner.Group) != nil {
		mode = mode&^0o070 | mode&0o007<<3 // the group is not the intended one, so it gets only the permissions of others
	}
	_ = f.Chmod(mode.Perm()) // some file systems have no modes
	if current.Owner.User != owner.User {
		_ = f.Chown(owner.User, -1) // only root may change the user
	}
	return nil
}

func (r osRoot) openRegular(name string, flag int, mode fs.FileMode) (*os.File, error) {
	// openFlags includes O_NONBLOCK so that opening a FIFO in the file's place does not block.
	f, err := openInheritingOwner(r.Root, name, flag|openFlags, mode)
	if flag&os.O_CREATE != 0 && errors.Is(err, fs.ErrNotExist) {
		if err := mkdirInheritingOwner(r.Root, path.Dir(name), 0o750); err != nil {
			return nil, err
		}
		f, err = openInheritingOwner(r.Root, name, flag|openFlags, mode)
	}
	if escapesRoot(err) {
		if _, err := r.Lstat(name); err != nil {
			return nil, err
		}
		return nil, &fs.PathError{Op: "open", Path: name, Err: ErrNotRegular} // the last element is the link
	}
	if err != nil {
		return nil, err
	}
	// os.Root follows symbolic links that stay inside the root. Detect one by comparing the entry with the opened file.
	opened, err := f.Stat()
	if err == nil {
		var entry fs.FileInfo
		entry, err = r.Root.Lstat(name)
		if err == nil && (!entry.Mode().IsRegular() || !os.SameFile(opened, entry)) {
			err = &fs.PathError{Op: "open", Path: name, Err: ErrNotRegular}
		}
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// ErrNotRegular is returned by Root.Open for anything but a regular file.
var ErrNotRegular = fmt.Errorf("not a regular file (a symbolic link is not followed): %w", syscall.EINVAL)

func (r osRoot) Mkdir(name string) error {
	err := r.mkdirPrivate(name)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if owner, ok := nonRootOwner(r.Root, path.Dir(name)); ok && err == nil {
		chownPath(r.Root, name, owner)
	}
	return err
}

func (r osRoot) Lstat(name string) (Info, error) {
	info, err := r.Root.Lstat(name)
	return infoOf(info, explainEscape(name, err))
}

func (r osRoot) List(dir string) ([]string, error) {
	f, err := r.Root.Open(dir)
	if err != nil {
		return nil, explainEscape(dir, err)
	}
	defer f.Close()
	return f.Readdirnames(-1)
}

func (r osRoot) Rename(oldname, newname string) error {
	return retryWhileOpen(func() error { return r.Root.Rename(oldname, newname) })
}

func (r osRoot) RenameNoReplace(oldname, newname string) error {
	if err := renameNoReplace(r.Root, oldname, newname); !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	_, err := r.Root.Lstat(newname)
	if errors.Is(err, fs.ErrNotExist) {
		return r.Rename(oldname, newname)
	}
	if err != nil {
		return err
	}
	return &os.LinkError{Op: "rename", Old: oldname, New: newname, Err: fs.ErrExist}
}

func (r osRoot) Remove(name string) error {
	return unlink(name, r.Root.Rename, r.Root.Remove)
}

func (r osRoot) SetModTime(name string, t time.Time) error { return r.Chtimes(name, t, t) }

func (r osRoot) Sync(dir string) error {
	f, err := r.Root.Open(dir)
	if err != nil {
		return err
	}
	defer f.Close()
	return syncDir(f)
}

type osHandle struct {
	*os.File
	bursts *burstDetector
}

func (h osHandle) Stat() (Info, error) { return infoOf(h.File.Stat()) }

func (h osHandle) Sync() error {
	if err := h.File.Sync(); err != nil {
		return err
	}
	if info, err := h.File.Stat(); err == nil {
		if from, burst := h.bursts.observeSync(info.Size(), time.Now()); burst {
			dropPageCache(h.File, from)
		}
	}
	return nil
}

func infoOf(fi fs.FileInfo, err error) (Info, error) {
	if err != nil {
		return Info{}, err
	}
	return Info{Size: fi.Size(), Mode: fi.Mode(), ModTime: fi.ModTime(), ID: fileID(fi), Owner: ownerOf(fi), ChangeTime: changeTime(fi)}, nil
}
