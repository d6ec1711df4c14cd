package ring

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/filesystem"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	// Suffix ends the name of a ring's file.
	Suffix = ".ring"

	damagedSuffix = ".damaged" // when it was set aside
)

// FileName is the name of the file of a run, in the buffer directory. The worker
// is there for whoever looks; the run makes it unique, so a long name is cut.
func FileName(id record.Identity) string {
	token := wire.Token(id.Worker)
	return token[:min(len(token), 128)] + "-" + id.Run + Suffix
}

// Create returns a ring in a new file at path, with up to size bytes for lines; if the owner wants it unlimited,
// that is the size of each segment. The file takes the room that its records need. It is locked for as long as
// the process lives. Whoever finds it finds a ring, or an empty file if the process died before it could write
// the header.
func Create(path string, size int, owner Owner) (*Ring, error) {
	info, err := newInfo(size, owner)
	if err != nil {
		return nil, fmt.Errorf("create buffer file: %w", err)
	}
	info.Machine, info.mount = filesystem.ThisMachine(), mountOf(filepath.Dir(path))
	r := newRing(info, path)
	header, err := info.header()
	if err == nil {
		err = r.create(header)
	}
	if err != nil {
		return nil, fmt.Errorf("create buffer file: %w", err)
	}
	r.sums, r.numbers = true, numbersIn(r.mem)
	return r, nil
}

// Close ends the use of the ring. A file is left in place, as a leftover, and its lock is released. Stats
// stays usable; the sender must have ended, and what Next returned is gone: the memory goes back to the
// system.
func (r *Ring) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	numbers := new([numAll]uint64) // outlive the memory
	if r.numbers != nil {
		*numbers = *r.numbers
	}
	r.numbers, r.sealed = numbers, true
	if err := errors.Join(r.newest().close(), r.segment.close(), r.base.close()); err != nil {
		return fmt.Errorf("close buffer: %w", err)
	}
	return nil
}

// Remove deletes the file, if there is one, and closes the ring.
func (r *Ring) Remove() error {
	if r.Path() == "" {
		return r.Close()
	}
	r.mu.Lock()
	names := append([]string{r.Path(), r.name}, r.stale...)
	for _, s := range r.later {
		names = append(names, s.name)
	}
	r.mu.Unlock()
	// Still locked: nobody takes it for a leftover. The header goes first: without its segments it would look damaged.
	for _, name := range slices.Compact(names) {
		if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return errors.Join(fmt.Errorf("remove buffer file: %w", err), r.Close())
		}
	}
	return r.Close()
}

// SetAside gives a damaged file a name under which nobody drains it again, and returns it.
func SetAside(path string) (string, error) {
	name := path + damagedSuffix
	if err := os.Rename(path, name); err != nil {
		return "", fmt.Errorf("set damaged buffer file aside: %w", err)
	}
	return name, nil
}

// isAt reports whether path still names the open file.
func isAt(f *os.File, path string) (bool, error) {
	st, err := f.Stat()
	if err != nil {
		return false, err
	}
	now, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return os.SameFile(st, now), nil
}
