package logdir

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/store/filesystem"
)

// journalLimit is how long the journal may get beyond what it began with before it is made anew. Reading
// so much takes some 20 ms.
const journalLimit = 2 << 20

// journal is the open journal. Entries are only ever added to it; after a failure there is a new one.
type journal struct {
	h     filesystem.Handle
	id    filesystem.FileID
	n     uint64    // the last entry
	told  uint64    // as far as it says that the disk is
	at    time.Time // of the last entry
	safe  time.Time // of the last entry that is known to be on the disk
	size  int64
	first int64 // its size when it was new
	line  []byte
}

// newJournal replaces the journal by one that begins with s, all of which must be on the disk. The new one is, too, before it takes the old
// one's place.
func newJournal(root filesystem.Root, boot string, s *state, now time.Time) (_ *journal, err error) {
	const temporary = journalName + ".tmp"
	h, err := root.Open(temporary, os.O_RDWR|os.O_CREATE|os.O_TRUNC|os.O_APPEND)
	if err != nil {
		return nil, fmt.Errorf("make journal: %w", err)
	}
	j := &journal{h: h}
	defer func() {
		if err != nil {
			_ = h.Close()
			err = fmt.Errorf("make journal: %w", err)
		}
	}()
	if j.line, err = appendLine(nil, header{journalFormat, journalVersion, boot}); err != nil {
		return nil, err
	}
	e := s.entry()
	e.N, e.Time, e.Synced, j.n = 1, now, 1, 1
	if j.line, err = appendLine(j.line, e); err != nil {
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
	j.id, j.told, j.at, j.safe, j.size = info.ID, j.n, now, now, int64(len(j.line))
	j.first, j.line = j.size, nil
	return j, nil
}

// append writes an entry. It survives the process when append returns; what it says of the disk is up to synced, 0
// standing for the entry itself.
func (j *journal) append(e *entry, synced uint64) (err error) {
	if e.N = j.n + 1; synced == 0 {
		synced = e.N
	}
	if synced > j.told {
		e.Synced = synced
	}
	if j.line, err = appendLine(j.line[:0], e); err == nil {
		err = writeAll(j.h, j.line)
	}
	if err != nil {
		return fmt.Errorf("write journal: %w", err)
	}
	j.n++
	j.at = e.Time
	j.told = max(j.told, synced)
	j.size += int64(len(j.line))
	return nil
}

func (j *journal) sync() error {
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

// history is what a journal says: a state that is on the disk for certain, and the commits that follow.
type history struct {
	base  *state
	later []*entry
	// synced is the last entry that is known to be on the disk, with what it states.
	synced     uint64
	boot       string    // see header
	unreadable bool      // it has more lines, and does not just end in one that a kill has torn
	last       time.Time // when the last entry was written
	// damage is why the journal is not to be trusted; nil: it is whole, but perhaps for an end that a crash has torn. base is then
	// what can be read of the runs all the same.
	damage error
}

// markSynced takes notice that everything up to an entry is on the disk.
func (h *history) markSynced(upTo uint64) {
	n := 0
	for n < len(h.later) && h.later[n].N <= upTo {
		h.base.apply(h.later[n])
		n++
	}
	h.later, h.synced = slices.Delete(h.later, 0, n), upTo
}

// readJournal reads the journal. The error is one of the file system.
func readJournal(root filesystem.Root) (*history, error) {
	h := &history{base: newState()}
	text, err := readFile(root, journalName)
	if errors.Is(err, fs.ErrNotExist) {
		h.damage = errNoJournal
		return h, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read journal: %w", err)
	}
	h.parse(text)
	return h, nil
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

func (h *history) parse(text []byte) {
	first, text, _ := bytes.Cut(text, newline)
	var head header
	if err := parseLine(first, &head); err != nil || head.Format != journalFormat {
		h.damage = errors.New("its first line is not one of a journal")
		return
	}
	if head.Version != journalVersion {
		h.damage = fmt.Errorf("it has version %d, and this program knows version %d", head.Version, journalVersion)
		return
	}
	h.boot = head.Boot
	var list []*entry
	synced := uint64(0)
	for len(text) > 0 {
		line, rest, whole := bytes.Cut(text, newline)
		e := &entry{}
		if parseLine(line, e) != nil || e.N != uint64(len(list)+1) {
			// What a kill leaves is the beginning of a line. After a power cut there may be anything, and what follows was not on the
			// disk for certain.
			begin := []byte(`{"n":`)
			h.unreadable = whole || !bytes.HasPrefix(line, begin[:min(len(begin), len(line))])
			break
		}
		list, text = append(list, e), rest
		synced, h.last = max(synced, e.Synced), e.Time
	}
	if synced == 0 {
		h.damage = errors.New("its first entry cannot be read")
	}
	for _, e := range list {
		if e.N > synced {
			h.later = append(h.later, e)
		} else {
			h.base.apply(e)
		}
	}
}

var newline = []byte{'\n'}
