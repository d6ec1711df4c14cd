package filesystem

import "golang.org/x/sys/unix"

// isMountPoint reports whether something is mounted on path, as a container's volume of one file is. It needs Linux 5.8.
func isMountPoint(path string) bool {
	var st unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, unix.AT_SYMLINK_NOFOLLOW, 0, &st)
	return err == nil && st.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
}
