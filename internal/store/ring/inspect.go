package ring

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// Owned reports whether the file's owner is alive, or a drainer holds it. It needs only read access. It briefly takes a
// shared lock, which OpenLeftover waits for.
func (f Listed) Owned() bool {
	file, err := filesystem.OpenFile(f.Path, os.O_RDONLY|filesystem.NoFollow, 0)
	if err != nil {
		return false
	}
	defer file.Close()
	if lockedExclusively(file) {
		return true
	}
	st, err := file.Stat()
	return err == nil && !f.Stats.Sealed && f.Info.leased(f.Path, st.ModTime())
}

// lockLeftover returns ErrOwned at once for a file that has an owner, and retries while Owned holds a shared lock.
func lockLeftover(f *os.File) error {
	err := lock(f, false)
	for tries := 0; errors.Is(err, ErrOwned) && tries < 100 && !lockedExclusively(f); tries++ {
		time.Sleep(5 * time.Millisecond)
		err = lock(f, false)
	}
	return err
}

// Peek returns the pending records of a file whose owner has sealed it or is gone. It takes no lock and changes
// nothing. It is for small files: it reads all of the first segment, and no other.
func (f Listed) Peek() (lines [][]byte, err error) {
	file, err := filesystem.OpenFile(f.Path, os.O_RDONLY|filesystem.NoFollow, 0)
	if err != nil {
		return nil, fmt.Errorf("open buffer file: %w", err)
	}
	defer file.Close()
	r, _, err := load(file)
	if err != nil {
		return nil, fmt.Errorf("read buffer file %s: %w", f.Path, err)
	}
	for _, line := range r.Held(0) {
		lines = append(lines, bytes.Clone(line))
	}
	return lines, r.Close()
}
