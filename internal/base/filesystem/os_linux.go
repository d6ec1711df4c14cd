package filesystem

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Session names the time for which the file system of path has been mounted: while it is the same, the kernel has kept all
// that was written. It is the same in all containers. It is empty where that is not known, as for all but ext4 and XFS.
//
// Their directory in sysfs is made anew, with another inode, when they are mounted.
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

// mountID is another one after each mount, and with each start of a container. It needs Linux 6.8.
func mountID(path string) string {
	const mountIDUnique = 0x4000
	var st unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, 0, mountIDUnique, &st) != nil || st.Mask&mountIDUnique == 0 {
		return ""
	}
	return fmt.Sprintf("/%d", st.Mnt_id)
}

// forgetPages drops the page cache of a file from an offset on, as far as it is on the disk.
func forgetPages(f *os.File, from int64) {
	if c, err := f.SyscallConn(); err == nil {
		_ = c.Control(func(fd uintptr) { _ = unix.Fadvise(int(fd), from, 0, unix.FADV_DONTNEED) })
	}
}
