package ring

import (
	"cmp"
	"fmt"
	"os"

	"github.com/logbraid/logbraid/internal/base/filesystem"
)

// createLocked creates an empty file and locks it. Between the two steps a drainer may mistake it for a dead process's
// file and remove it; createLocked then retries.
func createLocked(path string) (*os.File, error) {
	for {
		f, err := filesystem.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return nil, err
		}
		if err := lock(f, true); err != nil {
			_ = os.Remove(path)
			_ = f.Close()
			return nil, err
		}
		if same, err := filesystem.IsAt(f, path); err == nil && same {
			return f, nil
		}
		_ = f.Close()
	}
}

// create backs the segment with a new, locked file that begins with start and contains the segment's lines. It maps the
// file at its maximum size. After an error the segment is unchanged.
func (s *segment) create(start []byte) (err error) {
	l := s.layout
	if l.size() > uint64(maxInt) {
		return fmt.Errorf("%w: %d bytes", ErrNoMemory, l.size())
	}
	f, err := createLocked(s.name)
	if err != nil {
		return explain(err, s.name)
	}
	defer func() {
		if err != nil {
			_ = os.Remove(s.name)
			_ = f.Close()
			err = explain(err, s.name)
		}
	}()
	allowHoles(f)
	if _, err := f.WriteAt(start, 0); err != nil { // a single write, so that a reader never sees a partial header
		return err
	}
	if _, err := f.WriteAt(s.data[:s.lineRoom.have], int64(l.data())); err != nil {
		return err
	}
	index, lines := s.roomsIn(f)
	if err := cmp.Or(index.reach(1), lines.reach(1)); err != nil {
		return err
	}
	mem, unmap, err := mapFile(f, int(l.size()))
	if err != nil {
		return err
	}
	s.use(mem)
	s.file, s.mapped, s.indexRoom, s.lineRoom = f, mem, index, lines
	s.frees, s.opened = append(s.frees, unmap), append(s.opened, f)
	return nil
}
