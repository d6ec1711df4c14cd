package filesystem

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gofrs/flock"
)

// ErrLocked comes when another process, or another part of this one, has the lock. The error's text says who.
var ErrLocked = errors.New("the log directory is locked")

// Lock takes the lock file at path, two directories below the one that it guards, and writes into it who holds it.
//
// The lock belongs to the open file, not to the process: a second caller in the same process is refused too, and a child does not
// inherit it. The kernel frees it when the holder dies, however it does.
func (OS) Lock(path string) (io.Closer, error) {
	l := flock.New(path, flock.SetFlag(os.O_CREATE|os.O_RDWR|openFlags), flock.SetPermissions(0o640))
	ok, err := l.TryLock()
	if err != nil {
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	const textAt = 1 // Windows locks the first byte against reading
	f, err := os.OpenFile(path, os.O_RDWR|openFlags, 0)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open lock: %w", err), l.Close())
	}
	defer f.Close()
	if !ok {
		holder := make([]byte, 100)
		n, _ := f.ReadAt(holder, textAt) // it may be about to be written
		who := cmp.Or(strings.TrimSpace(string(holder[:n])), "another process")
		return nil, errors.Join(fmt.Errorf("%w by %s: %s", ErrLocked, who, filepath.Dir(filepath.Dir(path))), l.Close())
	}
	if err = f.Truncate(textAt); err == nil {
		_, err = f.WriteAt(fmt.Appendf(nil, "process %d since %s\n", os.Getpid(), time.Now().UTC().Format(time.RFC3339)), textAt)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("write holder of lock %s: %w", path, err), l.Close())
	}
	return l, nil
}
