package logdir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/journal"
)

// journalLimit is how long the journal may get beyond what it began with before it is made anew. Reading
// so much takes some 20 ms.
const journalLimit = 2 << 20

// journalFile is the open journal. Entries are only ever added to it; after a failure there is a new one.
type journalFile struct {
	h        filesystem.Handle
	id       filesystem.FileID
	n        uint64    // the last entry
	recorded uint64    // as far as it says that the disk is
	at       time.Time // of the last entry
	safe     time.Time // of the last entry that is known to be on the disk
	size     int64
	first    int64 // its size when it was new
	line     []byte
}

var errNewJournal = errors.New("make journal")

// newJournal replaces the journal by one that begins with s, all of which must be on the disk. The new one is, too, before it takes the old
// one's place.
func newJournal(root filesystem.Root, boot string, s *journal.State, now time.Time) (_ *journalFile, err error) {
	const temporary = journalName + ".tmp"
	h, err := root.Open(temporary, os.O_RDWR|os.O_CREATE|os.O_TRUNC|os.O_APPEND)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNewJournal, err)
	}
	j := &journalFile{h: h}
	defer func() {
		if err != nil {
			_ = h.Close()
			err = fmt.Errorf("%w: %w", errNewJournal, err)
		}
	}()
	if j.line, err = journal.AppendLine(nil, journal.Header{Format: journal.Format, Version: journal.Version, Boot: boot}); err != nil {
		return nil, err
	}
	e := s.Entry()
	e.N, e.Time, e.Synced, j.n = 1, now, 1, 1
	if j.line, err = journal.AppendLine(j.line, e); err != nil {
		return nil, err
	}
	if err := writeAll(h, j.line); err != nil {
		return nil, err
	}
	if err := h.Sync(); err != nil {
		return nil, err
	}
	info, err := h.Stat()
	if err != nil {
		return nil, err
	}
	if err := root.Rename(temporary, journalName); err != nil {
		return nil, err
	}
	if err := root.Sync(stateDir); err != nil {
		return nil, err
	}
	j.id, j.recorded, j.at, j.safe, j.size = info.ID, j.n, now, now, int64(len(j.line))
	j.first, j.line = j.size, nil
	return j, nil
}

// append writes an entry. It survives the process when append returns; what it says of the disk is up to synced, 0
// standing for the entry itself.
func (j *journalFile) append(e *journal.Entry, synced uint64) (err error) {
	if e.N = j.n + 1; synced == 0 {
		synced = e.N
	}
	if synced > j.recorded {
		e.Synced = synced
	}
	if j.line, err = journal.AppendLine(j.line[:0], e); err == nil {
		err = writeAll(j.h, j.line)
	}
	if err != nil {
		return fmt.Errorf("write journal: %w", err)
	}
	j.n++
	j.at = e.Time
	j.recorded = max(j.recorded, synced)
	j.size += int64(len(j.line))
	return nil
}

func (j *journalFile) sync() error {
	if err := j.h.Sync(); err != nil {
		return fmt.Errorf("sync journal: %w", err)
	}
	j.safe = j.at
	return nil
}

func writeAll(w io.Writer, p []byte) error {
	n, err := w.Write(p)
	if err == nil && n < len(p) {
		err = io.ErrShortWrite
	}
	return err
}

// readJournal reads the journal. The error is one of the file system.
func readJournal(root filesystem.Root) (*journal.History, error) {
	h := &journal.History{Base: journal.NewState()}
	text, err := readFile(root, journalName)
	if errors.Is(err, fs.ErrNotExist) {
		h.Damage = errNoJournal
		return h, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read journal: %w", err)
	}
	if !journal.IsBinary(text) {
		return journal.Parse(text), nil
	}
	info, err := root.Lstat(journalName)
	if err != nil {
		return nil, fmt.Errorf("read journal: %w", err)
	}
	second, _ := readFile(root, journalCopy) // needed only where the first is damaged
	return journal.ParseBinary(info.ModTime, text, second), nil
}

var errNoJournal = errors.New("there is none")

func readFile(root filesystem.Root, name string) ([]byte, error) {
	f, err := root.Open(name, os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	text := make([]byte, info.Size)
	n, err := f.ReadAt(text, 0)
	if err == io.EOF {
		err = nil
	}
	return text[:n], err
}
