package filesystem

import "golang.org/x/sys/unix"

// EndsWithContainer reports whether path is on an overlay, as a container's own disk is, and a volume is not.
func EndsWithContainer(path string) bool {
	var st unix.Statfs_t
	return unix.Statfs(path, &st) == nil && uint32(st.Type) == unix.OVERLAYFS_SUPER_MAGIC
}
