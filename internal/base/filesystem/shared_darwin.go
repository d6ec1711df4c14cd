package filesystem

import "golang.org/x/sys/unix"

// MayBeNetworkFS reports whether other machines may have the file system of path mounted.
func MayBeNetworkFS(path string) bool {
	var st unix.Statfs_t
	return unix.Statfs(path, &st) != nil || st.Flags&unix.MNT_LOCAL == 0
}
