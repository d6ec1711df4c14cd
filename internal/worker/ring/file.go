package ring

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/logbraid/logbraid/internal/format/wire"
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
	r.mem, r.index, r.data = nil, nil, nil
	if r.file != nil {
		r.closers = append(r.closers, r.file.Close)
		r.file = nil
	}
	var errs []error
	for _, f := range r.closers {
		errs = append(errs, f())
	}
	r.closers = nil
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("close buffer: %w", err)
	}
	return nil
}

// Remove deletes the file, if there is one, and closes the ring.
func (r *Ring) Remove() error {
	var err error
	if r.path != "" {
		// Still locked: nobody takes it for a leftover.
		if err = os.Remove(r.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			err = fmt.Errorf("remove buffer file: %w", err)
		} else {
			err = nil
		}
	}
	return errors.Join(err, r.Close())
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
