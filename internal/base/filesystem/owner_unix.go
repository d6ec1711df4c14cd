//go:build unix

package filesystem

import (
	"io/fs"
	"os"
	"syscall"
)

// chownIfRootOwned changes the owner of a file that root owns. It skips a file with several hard links, which may be a link to
// a file outside the log directory.
func chownIfRootOwned(f *os.File, to Owner) {
	info, err := f.Stat()
	if err != nil {
		return
	}
	st, ok := info.Sys().(*syscall.Stat_t)
	ownedByRoot := ok && st.Uid == 0
	if ownedByRoot && (info.IsDir() || st.Nlink == 1) {
		_ = f.Chown(to.User, to.Group) // some file systems have no owners
	}
}

func mkdirAll(path string, mode fs.FileMode) error { return os.MkdirAll(path, mode) }

func (r osRoot) mkdirPrivate(name string) error { return r.Root.Mkdir(name, 0o700) }
