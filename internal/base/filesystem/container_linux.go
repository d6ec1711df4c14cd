package filesystem

import "golang.org/x/sys/unix"

// EndsWithContainer reports whether path is on an overlay, as a container's own disk is, or in memory. A volume on a disk is
// neither, even one that is deleted with the container.
func EndsWithContainer(path string) bool {
	var st unix.Statfs_t
	if unix.Statfs(path, &st) != nil {
		return false
	}
	kind := uint32(st.Type)
	return kind == unix.OVERLAYFS_SUPER_MAGIC || kind == unix.TMPFS_MAGIC || kind == unix.RAMFS_MAGIC
}
