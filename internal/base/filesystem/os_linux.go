package filesystem

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Session returns an id for the period during which path's file system has been mounted. While the id is unchanged, the
// kernel has kept all written data. It is the same in all containers. It is empty if unknown, as on all file systems except
// ext4 and XFS.
//
// The id is the inode of the file system's directory in sysfs, which is recreated on each mount.
func Session(path string) string {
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
