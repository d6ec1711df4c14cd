//go:build unix

package filesystem

import (
	"os"
	"path/filepath"
	"syscall"
)

func giveToDirOwner(f *os.File) {
	var dir syscall.Stat_t
	if os.Geteuid() == 0 && syscall.Stat(filepath.Dir(f.Name()), &dir) == nil {
		_ = f.Chown(int(dir.Uid), int(dir.Gid)) // some file systems have no owners
	}
}
