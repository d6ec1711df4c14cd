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

// Saved returns how many of the records that a run has admitted are released or in its files. The others were in memory
// only. It is 0 if there is no readable file. It takes no lock and changes nothing, but reads every segment.
func Saved(path string) uint64 {
	file, err := filesystem.OpenFile(path, os.O_RDONLY|filesystem.NoFollow, 0)
	if err != nil {
		return 0
	}
	defer file.Close()
	info, _, _ := readHeader(file)               // load returns the error
	later, _ := laterSegments(path, info.layout) // the records of a segment that is not found are missing
	r, missing, err := load(file, later...)
	if err != nil {
		return 0
	}
	defer func() { _ = r.Close() }()
	for s, held := range r.segmentsLocked {
		if s != r.segment && s.open() == nil {
			r.examine(s, max(held.from, r.get(numHead)), held.end)
			missing += len(s.bad)
			_ = s.close()
		}
	}
	return r.get(numTail) - uint64(missing)
}
