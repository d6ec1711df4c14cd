package filesystem

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// MountSessionID returns an id for the period during which path's file system has been mounted. While the id is unchanged, the
// kernel has kept all written data. It is the same in all containers. It is empty if unknown, as on all file systems except
// ext4 and XFS.
//
// The id is the inode of the file system's directory in sysfs, which is recreated on each mount.
func MountSessionID(path string) string {
	var st unix.Stat_t
	if unix.Stat(path, &st) != nil {
		return ""
	}
	device, err := os.Readlink(fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(uint64(st.Dev)), unix.Minor(uint64(st.Dev))))
	for _, kind := range []string{"ext4", "xfs"} {
		if err == nil && unix.Stat(filepath.Join("/sys/fs", kind, filepath.Base(device)), &st) == nil {
			return fmt.Sprint(kind, ":", st.Ino)
		}
	}
	return ""
}

// mountID returns an id that changes with each mount and each container start. It is empty before Linux 6.8.
func mountID(path string) string {
	const mountIDUnique = 0x4000
	var st unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, 0, mountIDUnique, &st) != nil || st.Mask&mountIDUnique == 0 {
		return ""
	}
	return fmt.Sprintf("/%d", st.Mnt_id)
}

// dropPageCache evicts a file's pages from the given offset onward, if they are already on disk.
func dropPageCache(f *os.File, from int64) {
	if c, err := f.SyscallConn(); err == nil {
		_ = c.Control(func(fd uintptr) { _ = unix.Fadvise(int(fd), from, 0, unix.FADV_DONTNEED) })
	}
}

// MayCopyOnWrite reports whether overwriting a mapped file at path may need new space. On a full disk that store raises
// SIGBUS. It assumes so for all but the common types that overwrite in place, since an overlay hides the type below it.
func MayCopyOnWrite(path string) bool {
	var st unix.Statfs_t
	_ = unix.Statfs(path, &st) // the type stays unknown
	kind := uint32(st.Type)
	return kind != unix.EXT4_SUPER_MAGIC && kind != unix.XFS_SUPER_MAGIC && kind != unix.TMPFS_MAGIC
}

// CreateInMemory creates a file that is on no disk, and a symbolic link to it at path. Processes of this user can open the
// link until the file is closed. Unlike a file in /dev/shm, it is not subject to a quota or to logind's RemoveIPC.
func CreateInMemory(path string) (*os.File, error) {
	fd, err := unix.MemfdCreate("logbraid", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, err
	}
	f := os.NewFile(uintptr(fd), path)
	pid, err := os.Readlink("/proc/self") // /proc may belong to another PID namespace
	if err == nil {
		err = os.Symlink(fmt.Sprintf("/proc/%s/fd/%d", pid, fd), path)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

func statfsIsNFS(path string) (bool, error) {
	var st unix.Statfs_t
	err := unix.Statfs(path, &st)
	return uint32(st.Type) == unix.NFS_SUPER_MAGIC, err
}

// renameNoReplace renames a file within its directory. It returns [errors.ErrUnsupported] if the kernel or the file system,
// such as NFS, cannot refuse an existing target.
func renameNoReplace(root *os.Root, oldname, newname string) error {
	dir, err := root.Open(filepath.Dir(oldname))
	if err != nil {
		return err
	}
	defer dir.Close()
	fd := int(dir.Fd())
	for {
		switch err := unix.Renameat2(fd, filepath.Base(oldname), fd, filepath.Base(newname), unix.RENAME_NOREPLACE); {
		case err == nil:
			return nil
		case errors.Is(err, unix.EINVAL), errors.Is(err, unix.EPERM): // a seccomp filter may deny just this call
			return errors.ErrUnsupported
		case !errors.Is(err, unix.EINTR):
			return &os.LinkError{Op: "rename", Old: oldname, New: newname, Err: err}
		}
	}
}

func changeTime(fi fs.FileInfo) time.Time {
	if st, ok := fi.Sys().(*syscall.Stat_t); ok {
		return time.Unix(st.Ctim.Unix())
	}
	return time.Time{}
}
