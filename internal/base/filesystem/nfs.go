package filesystem

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// IsNFS reports whether path is on NFS or, if it does not exist, would be. It is false on systems other than Linux.
//
// An NFS client accepts a write into its cache. If the server then has no room, the client drops those bytes, and only a
// sync reports that. Unlike [MayBeNetworkFS], IsNFS makes no assumption, because each such sync costs a round trip.
func IsNFS(path string) bool {
	for {
		nfs, err := statfsIsNFS(path)
		parent := filepath.Dir(path)
		if !errors.Is(err, fs.ErrNotExist) || parent == path {
			return nfs
		}
		path = parent
	}
}

// IsNFS implements [FS].
func (OS) IsNFS(path string) bool { return IsNFS(path) }

// A Reserver makes sure that the bytes written to a file have their disk space. Only then may they be used through a
// mapping, where dropped bytes read as zeros or raise SIGBUS. It is nil where a successful write proves that already.
type Reserver func(*os.File) error

// ReserverFor returns the Reserver for the file system of path: a sync on NFS, and nil elsewhere.
func ReserverFor(path string) Reserver {
	if IsNFS(path) {
		return (*os.File).Sync
	}
	return nil
}

// Reserve returns an error if any write to f since the last call was refused.
func (r Reserver) Reserve(f *os.File) error {
	if r == nil {
		return nil
	}
	return r(f)
}
