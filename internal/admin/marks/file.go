package marks

import (
	"bytes"
	"fmt"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/store/layout"
)

const fileVersion = 1

// file is the content of layout.MarksFile.
type file struct {
	Version int     `json:"version"`
	Entries []Entry `json:"marks"` // oldest first
}

// Load returns the entries of a log directory, oldest first. If the file is damaged, unreadable or from a newer version, it returns
// an error and no entries. A missing file is no error.
func Load(dir string) ([]Entry, error) {
	var f file
	path := layout.StatePath(dir, layout.MarksFile)
	found, err := statefile.Load(path, fileVersion, &f)
	if err != nil {
		return nil, err
	}
	if found && f.Version < 1 {
		return nil, fmt.Errorf("%s %w: it has no version", path, statefile.ErrDamaged)
	}
	return f.Entries, nil
}

// A Watcher has the entries of a log directory as of its last Refresh. It is not safe for concurrent use.
type Watcher struct {
	Index
	dir  string
	text []byte // the file's content, or why it could not be read
	err  error
}

// NewWatcher returns a Watcher that has not read the file yet.
func NewWatcher(dir string) *Watcher { return &Watcher{dir: dir} }

// Refresh reads the file, and reports whether it has changed since the last call. The error is that of [Load].
//
// It compares the content, because two quick changes can leave the same size and modification time.
func (w *Watcher) Refresh() (changed bool, err error) {
	text, err := filesystem.ReadFile(layout.StatePath(w.dir, layout.MarksFile))
	if err != nil {
		text = []byte(err.Error())
	}
	if w.Index != nil && bytes.Equal(text, w.text) {
		return false, w.err
	}
	entries, err := Load(w.dir)
	w.Index = NewIndex(entries)
	w.text, w.err = text, err
	return true, err
}
