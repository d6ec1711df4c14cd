package layout

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/journal"
)

// Committed returns the position up to which a log is committed. name is relative to dir. It reads the journal from the end
// and only as far as needed, so it is cheap enough to poll. The Place is zero if the log is not in the journal. The error is
// fs.ErrNotExist if there is no journal.
func Committed(dir, name string) (Place, error) {
	f, err := filesystem.Open(State(dir, Journal))
	if err != nil {
		return Place{}, err
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return Place{}, err
	}
	for window := int64(32 << 10); ; window *= 8 {
		text := make([]byte, min(window, size))
		if _, err := f.ReadAt(text, size-int64(len(text))); err != nil {
			return Place{}, err
		}
		lines := bytes.Split(text, []byte{'\n'})
		for i, line := range slices.Backward(lines[:len(lines)-1]) {
			e, ok := journal.ParseEntry(line)
			if !ok || i == len(lines)-2 && !Written(dir, e) {
				continue
			}
			if at := slices.IndexFunc(e.Files, func(f journal.File) bool { return f.Path == name }); at >= 0 {
				return Place{e.Files[at].Gen, e.Files[at].To}, nil
			}
		}
		if window >= size {
			if next := journal.Parse(text).Latest().NextGen(name); next > 1 {
				return Place{Generation: next}, nil
			}
			return Place{}, nil
		}
	}
}

// Written reports whether the bytes of the journal's last entry have reached its files. An entry is written before its
// bytes, and the next one after them.
func Written(dir string, e *journal.Entry) bool {
	return e.Synced == e.N || !slices.ContainsFunc(e.Files, func(f journal.File) bool {
		info, err := os.Stat(filepath.Join(dir, filepath.FromSlash(f.Path)))
		return err == nil && f.From <= info.Size() && info.Size() < f.To
	})
}
