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
	"github.com/logbraid/logbraid/internal/store/layout"
)

// Paths of a Dir's state files, relative to the directory.
const (
	stateDir        = layout.StateDir
	lockName        = stateDir + "/" + layout.LockFile
	journalName     = stateDir + "/" + layout.JournalFile
	journalTempName = journalName + ".new" // a job that deletes *.tmp would make its rename fail
	journalCopyName = stateDir + "/" + layout.JournalCopyFile
)

// maxJournalGrowth is how much the journal may grow, beyond twice its initial size, before it is replaced. Reading that much
// takes about 20 ms.
const maxJournalGrowth = 2 << 20

// journalFile is the open journal. It is append-only; after a failure it is replaced.
type journalFile struct {
	file        filesystem.Handle
	id          filesystem.FileID
	lastEntry   uint64    // number of the last entry
	syncedEntry uint64    // highest entry number that the file records as synced
	lastTime    time.Time // time of the last entry
	syncedTime  time.Time // time of the last entry that is known to be on disk
	size        int64
	initialSize int64 // initial size
	lineBuf     []byte
}

var errCreateJournal = errors.New("make journal")

// replaceJournal atomically replaces the journal with one whose first entry is s. Everything that s describes must already be on
// disk. The new journal is synced before it is renamed into place.
func replaceJournal(root filesystem.Root, boot string, s *journal.State, now time.Time) (_ *journalFile, err error) {
	h, err := root.Open(journalTempName, os.O_RDWR|os.O_CREATE|os.O_TRUNC|os.O_APPEND)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errCreateJournal, err)
	}
	j := &journalFile{file: h}
	defer func() {
		if err != nil {
			_ = h.Close()
			err = fmt.Errorf("%w: %w", errCreateJournal, err)
		}
	}()
	e := s.Snapshot()
	e.Number, e.Time, e.SyncedUpTo, j.lastEntry = 1, now.UTC(), 1, 1
	header := journal.Header{Format: journal.Format, Version: journal.Version, BootID: boot}
	err = journal.WriteSnapshot(header, *e, func(chunk []byte) error {
		j.size += int64(len(chunk))
		return writeAll(h, chunk)
	})
	if err != nil {
		return nil, err
	}
	if err := h.Sync(); err != nil {
		return nil, err
	}
	info, err := h.Stat()
	if err != nil {
		return nil, err
	}
	if err := root.Rename(journalTempName, journalName); err != nil {
		return nil, err
	}
	if err := root.Sync(stateDir); err != nil {
		return nil, err
	}
	j.id, j.syncedEntry, j.lastTime, j.syncedTime = info.ID, j.lastEntry, now, now
	j.initialSize = j.size
	return j, nil
}

// append writes an entry without syncing it, so the entry survives a process crash but not yet a power cut. synced is the
// last entry that it declares to be on disk; 0 means this entry itself.
func (j *journalFile) append(e *journal.Entry, synced uint64) (err error) {
	e.Number = j.lastEntry + 1
	if synced == 0 {
		synced = e.Number
	}
	if synced > j.syncedEntry {
		e.SyncedUpTo = synced
	}
	j.lineBuf, err = journal.AppendLine(j.lineBuf[:0], e)
	if err == nil {
		err = writeAll(j.file, j.lineBuf)
	}
	if err != nil {
		return fmt.Errorf("write journal: %w", err)
	}
	j.lastEntry++
	j.lastTime = e.Time
	j.syncedEntry = max(j.syncedEntry, synced)
	j.size += int64(len(j.lineBuf))
	return nil
}

func (j *journalFile) sync() error {
	if err := j.file.Sync(); err != nil {
		return fmt.Errorf("sync journal: %w", err)
	}
	j.syncedTime = j.lastTime
	return nil
}

func writeAll(w io.Writer, p []byte) error {
	n, err := w.Write(p)
	if err == nil && n < len(p) {
		err = io.ErrShortWrite
	}
	return err
}

// readJournal reads the journal. It returns only file system errors; a missing or corrupt journal sets History.Damage.
func readJournal(root filesystem.Root) (*journal.History, error) {
	h := &journal.History{Base: journal.NewState()}
	text, err := readFile(root, journalName)
	if errors.Is(err, fs.ErrNotExist) {
		h.DamageErr = errNoJournal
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
	second, _ := readFile(root, journalCopyName) // needed only if the first copy is damaged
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
