package ring

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// A ring is detached while no file has its current header: there was no room to create one, or a full copy-on-write
// file system refuses the page. A kill would then leave no trace of the newest records, so the ring keeps a marker:
//
//	w3-RUN-memory.ring    locked; a hole of one byte, which needs no space
//
// To a drainer of any version that is a buffer file without a valid header. It sets the file aside, and the verdict is
// unknown.
const markerSuffix = "-memory" + Suffix

// markerError explains a marker, and wraps the error that any other file would have.
type markerError struct{ error }

func (e markerError) Unwrap() error { return e.error }

func (markerError) Error() string {
	return "a worker kept its records in memory while the disk was full, so some may be missing"
}

func markerName(path string) string { return strings.TrimSuffix(path, Suffix) + markerSuffix }

// explainMarker replaces the error of a file that is a marker, or was one until it was set aside.
func explainMarker(err error, path string) error {
	marker := strings.HasSuffix(strings.TrimSuffix(path, damagedSuffix), markerSuffix)
	switch {
	case marker && errors.Is(err, ErrUnreadable):
		return markerError{err}
	case marker && errors.Is(err, ErrSetAside):
		return fmt.Errorf("%s: %w", path, markerError{err})
	}
	return err
}

// detachLocked continues the header's numbers in memory.
func (r *Ring) detachLocked() {
	numbers := *r.numbers
	r.numbers, r.detached = &numbers, true
	r.markLocked()
}

// markLocked creates the marker. If there is no room even for that, the next Check retries.
func (r *Ring) markLocked() {
	if r.marker != nil {
		return
	}
	f, err := createLocked(markerName(r.Path()))
	if err != nil {
		return
	}
	r.marker = f
	allowHoles(f)
	if f.Truncate(1) != nil {
		_ = r.unmarkLocked()
	}
}

func (r *Ring) unmarkLocked() error {
	f := r.marker
	if f == nil {
		return nil
	}
	r.marker = nil
	return errors.Join(filesystem.Remove(markerName(r.Path())), f.Close())
}

// Outdated reports whether the owner of a leftover was detached when it ended. The run may then have gone beyond what
// the header counts.
func (r *Ring) Outdated() bool {
	name := markerName(r.Path())
	for _, name := range []string{name, name + damagedSuffix} { // in this order: another drainer may be renaming it
		if _, err := os.Lstat(name); err == nil {
			return true
		}
	}
	return false
}
