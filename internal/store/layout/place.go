package layout

import (
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/journal"
)

// A Place is a cursor in a log: behind so many bytes of one generation. The writer counts generations 1, 2, 3, ...
// whoever rotates the files.
type Place struct {
	Generation uint64 `json:"generation"` // from 1 on
	Offset     int64  `json:"offset"`     // in its text
}

// HeadOf identifies a file by its first line, which neither renaming nor compression changes. It is 0 for a nil line.
func HeadOf(firstLine []byte) uint32 {
	if firstLine == nil {
		return 0
	}
	return max(1, crc32.ChecksumIEEE(Trim(firstLine)))
}

// Head is HeadOf the file's first line.
func (f File) Head() (uint32, error) {
	if f.head != 0 {
		return f.head, nil
	}
	line, err := f.FirstLine()
	return HeadOf(line), err
}

// DirOf finds the log directory that a file is in, and the file's name there, with slashes.
func DirOf(path string) (dir, name string, ok bool) {
	dir, name = filepath.Dir(path), filepath.Base(path)
	for {
		if _, err := os.Stat(State(dir)); err == nil {
			return dir, name, true
		}
		absolute, err := filepath.Abs(dir)
		if err != nil || filepath.Dir(absolute) == absolute {
			return "", "", false
		}
		dir, name = filepath.Join(dir, ".."), filepath.Base(absolute)+"/"+name
	}
}

// ReadJournal reads a log directory's journal, also while a collector writes it. The error is one of the file system.
func ReadJournal(dir string) (*journal.History, error) {
	text, err := filesystem.ReadFile(State(dir, Journal))
	if err != nil {
		return nil, err
	}
	return journal.Parse(text), nil
}

// Number sets the Generation of the rotated files that logrotate has named, by their first lines and the journal. It
// stays 0 for a file that is empty or not the writer's: a cursor passes over those. Number does no I/O for a log whose
// files all have the scheme Own.
func Number(path string, files []File) {
	if !slices.ContainsFunc(files, func(f File) bool { return f.Scheme > Own }) {
		return
	}
	known, oldest := catalogOf(path)
	var older []*File // than the catalog
	var last uint64
	for i := range files {
		f := &files[i]
		if f.Scheme > Own {
			head, _ := f.Head()
			switch f.Generation = known[head]; {
			case head == 0 || f.Generation > 0:
			case oldest == 0: // no journal: the files are counted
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
		f.Generation = oldest - min(oldest, uint64(len(older)-i))
	}
}

// catalogOf returns the generations of a log by their heads, and the first that the journal has; 0 without a journal.
func catalogOf(path string) (known map[uint32]uint64, oldest uint64) {
	dir, name, ok := DirOf(path)
	if !ok {
		return nil, 0
	}
	h, err := ReadJournal(dir)
	if err != nil {
		return nil, 0
	}
	s := h.Latest()
	known, oldest = map[uint32]uint64{}, s.NextGen(name)
	for _, g := range s.Generations(name) {
		if oldest = min(oldest, g.Gen); g.Head != 0 {
			known[g.Head] = g.Gen
		}
	}
	return known, oldest
}

// AtEnd reports whether the journal shows that a place in the log at path is behind the last record of its generation.
func AtEnd(path string, at Place) bool {
	dir, name, ok := DirOf(path)
	if !ok || at.Offset == 0 {
		return false
	}
	h, err := ReadJournal(dir)
	return err == nil && slices.ContainsFunc(h.Latest().Closed[name], func(g journal.Generation) bool {
		return g.Gen == at.Generation && g.Size == at.Offset
	})
}
