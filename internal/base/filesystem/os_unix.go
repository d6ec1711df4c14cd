//go:build unix

package filesystem

import (
	"io/fs"
	"os"
	"syscall"
)

const openFlags = syscall.O_NOFOLLOW | syscall.O_NONBLOCK

func fileID(fi fs.FileInfo) FileID {
	if st, ok := fi.Sys().(*syscall.Stat_t); ok {
		return FileID{Device: uint64(st.Dev), Inode: uint64(st.Ino)}
	}
	return FileID{}
}

func syncDir(f *os.File) error { return f.Sync() }

// MaxOpenFiles returns how many log files may be open: half of the process's limit, which leaves room for connections.
func MaxOpenFiles() int {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return 256
	}
	return int(max(16, min(4096, uint64(limit.Cur)/2)))
}

func ownerOf(fi fs.FileInfo) Owner {
	if st, ok := fi.Sys().(*syscall.Stat_t); ok {
		return Owner{int(st.Uid), int(st.Gid)}
	}
	return Owner{}
}
