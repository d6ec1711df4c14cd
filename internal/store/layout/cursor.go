package layout

import (
	"bytes"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/journal"
)

// A Cursor is a position in a log: a byte offset in one generation. The writer numbers generations 1, 2, 3, ..., no matter
// which program rotates the files.
type Cursor struct {
	Generation uint64 `json:"generation"` // starting at 1
	Offset     int64  `json:"offset"`     // in the uncompressed text
}

// Before reports whether c is an earlier position than other.
func (c Cursor) Before(other Cursor) bool {
	return c.Generation < other.Generation || c.Generation == other.Generation && c.Offset < other.Offset
}

// HeadHash identifies a file by its first line, which neither renaming nor compression changes. It is 0 for a nil line.
func HeadHash(firstLine []byte) uint32 {
	if firstLine == nil {
		return 0
	}
	return max(1, crc32.ChecksumIEEE(TrimLine(firstLine)))
}

// ReadHeadHash returns the hash of the file's first line.
func (f File) ReadHeadHash() (uint32, error) {
	if f.headHash != 0 {
		return f.headHash, nil
	}
	line, err := f.FirstLine()
	return HeadHash(line), err
}

// LogDirOf returns the log directory that contains a file, and the file's slash-separated name relative to it.
func LogDirOf(path string) (dir, name string, ok bool) {
	dir, name = filepath.Dir(path), filepath.Base(path)
	for {
		if _, err := os.Stat(StatePath(dir)); err == nil {
			return dir, name, true
		}
		absolute, err := filepath.Abs(dir)
		if err != nil || filepath.Dir(absolute) == absolute {
			return "", "", false
		}
		dir, name = filepath.Join(dir, ".."), filepath.Base(absolute)+"/"+name
	}
}

// ReadJournal reads a log directory's journal. It is safe while a collector writes. It returns only file system errors.
func ReadJournal(dir string) (*journal.History, error) {
	text, err := filesystem.ReadFile(StatePath(dir, JournalFile))
	if err != nil {
		return nil, err
	}
	return journal.Parse(text), nil
}

// AssignGenerations sets the Generation of the files that logrotate has named, by looking up their first lines in the journal.
// Generation stays 0 for a file that is empty or not the writer's, and cursors skip those. It does no I/O if all files
// have SchemeNative.
func AssignGenerations(path string, files []File) {
	if !slices.ContainsFunc(files, func(f File) bool { return f.Scheme > SchemeNative }) {
		return
	}
	known, oldest, retired := readGenerationsByHead(path)
	var older []*File // files that predate the catalog
	var last uint64
	for i := range files {
		f := &files[i]
		if f.Scheme > SchemeNative {
			head, _ := f.ReadHeadHash()
			f.Generation = known[head]
			switch {
			case head == 0 || f.Generation > 0:
			case oldest == 0: // no journal, so number the files consecutively
				f.Generation = last + 1
			case last == 0:
				older = append(older, f)
			}
		}
		if last == 0 && f.Generation > 0 {
			oldest = min(oldest, f.Generation)
		}
		last = max(last, f.Generation)
	}
	for i, f := range older {
		// A number that retention has used is not free: a backup of a deleted file would pass for the last deleted one.
		if before := uint64(len(older) - i); retired+before < oldest {
			f.Generation = oldest - before
		}
	}
}

// ReadState returns the journal's state for the log at path, and the log's name in it. Without a journal the state is empty.
func ReadState(path string) (s *journal.State, name string, found bool) {
	dir, name, ok := LogDirOf(path)
	if !ok {
		return journal.NewState(), "", false
	}
	h, err := ReadJournal(dir)
	if err != nil {
		return journal.NewState(), name, false
	}
	return h.ApplyAll(), name, true
}

// readGenerationsByHead maps the heads of a log's files to their generations. oldest is the first generation in the journal, or 0
// without a journal. retired is the last one that retention has deleted.
func readGenerationsByHead(path string) (known map[uint32]uint64, oldest, retired uint64) {
	s, name, found := ReadState(path)
	if !found {
		return nil, 0, 0
	}
	known, oldest = map[uint32]uint64{}, s.NextGen(name)
	for _, g := range s.CatalogEntries(name) {
		oldest = min(oldest, g.Gen)
		if g.HeadHash != 0 {
			known[g.HeadHash] = g.Gen
		}
	}
	return known, oldest, s.RetiredUpTo[name]
}

// ReadCommittedCursor returns the position up to which a log is committed. name is relative to dir. It reads the journal from the end
// and only as far as needed, so it is cheap enough to poll. The Cursor is zero if the log is not in the journal. The error is
// fs.ErrNotExist if there is no journal.
func ReadCommittedCursor(dir, name string) (Cursor, error) {
	f, err := filesystem.Open(StatePath(dir, JournalFile))
	if err != nil {
		return Cursor{}, err
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return Cursor{}, err
	}
	for window := int64(32 << 10); ; window *= 8 {
		text := make([]byte, min(window, size))
		if _, err := f.ReadAt(text, size-int64(len(text))); err != nil {
			return Cursor{}, err
		}
		lines := bytes.Split(text, []byte{'\n'})
		for i, line := range slices.Backward(lines[:len(lines)-1]) {
			e, ok := journal.ParseEntry(line)
			if !ok || i == len(lines)-2 && !IsEntryDataWritten(dir, e) {
				continue
			}
			if at := slices.IndexFunc(e.Files, func(f journal.FileRange) bool { return f.Path == name }); at >= 0 {
				return Cursor{e.Files[at].Gen, e.Files[at].To}, nil
			}
		}
		if window >= size {
			if next := journal.Parse(text).ApplyAll().NextGen(name); next > 1 {
				return Cursor{Generation: next}, nil
			}
			return Cursor{}, nil
		}
	}
}

// IsEntryDataWritten reports whether the bytes of the journal's last entry have reached its files. An entry is written before its
// bytes, and the next one after them.
func IsEntryDataWritten(dir string, e *journal.Entry) bool {
	return e.SyncedUpTo == e.Number || !slices.ContainsFunc(e.Files, func(f journal.FileRange) bool {
		info, err := os.Stat(filepath.Join(dir, filepath.FromSlash(f.Path)))
		return err == nil && f.From <= info.Size() && info.Size() < f.To
	})
}
