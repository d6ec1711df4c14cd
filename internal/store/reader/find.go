package reader

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/store/logdir"
)

// ErrNoLog comes from Find when a directory has no JSON log.
var ErrNoLog = errors.New("no JSON log")

// noteName is the file that names a directory's log, where that is not app.jsonl.
const noteName = ".logbraid/log-name"

// Note tells Find which JSON file below dir gets the records of all workers and loggers; "": none does.
func Note(dir, name string) error {
	if name == "app.jsonl" {
		name = ""
	}
	if noted(dir) == name {
		return nil
	}
	return os.WriteFile(filepath.Join(dir, noteName), []byte(name), 0o644)
}

func noted(dir string) string {
	name, _ := os.ReadFile(filepath.Join(dir, noteName)) // most directories have none
	return string(name)
}

// Find returns the path of the log that a directory holds: the one that its collector has noted, or app.jsonl, or the only JSON file.
func Find(dir string) (string, error) {
	if name := noted(dir); filepath.IsLocal(name) {
		return filepath.Join(dir, name), nil
	}
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("find the log: %w", err)
	}
	var names []string
	for _, e := range entries {
		name := e.Name()
		if base, _, rotated := logdir.ParseRotated(name); rotated {
			name = base
		}
		if filepath.Ext(name) == ".jsonl" && name != "rejected.jsonl" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	switch {
	case slices.Contains(names, "app.jsonl"):
		return filepath.Join(dir, "app.jsonl"), nil
	case len(names) == 1:
		return filepath.Join(dir, names[0]), nil
	case len(names) == 0:
		return "", fmt.Errorf("%w in %s; --dir names another directory", ErrNoLog, dir)
	}
	return "", fmt.Errorf("%s has several JSON logs, and none with all records: add the handler json://%[1]s/app.jsonl, or name one to \"collector logs\": %s",
		dir, strings.Join(names, ", "))
}

// A part is one file of a log.
type part struct {
	path       string
	generation uint64   // 0: the one that is being written
	file       *os.File // open already: the one that is being written keeps its place here when it is rotated
}

// openParts returns the files of a log, oldest first. The last is the one that is being written, which is open, unless there
// is none. The caller calls closeParts.
func openParts(path string) ([]part, error) {
	for {
		active, err := os.Open(path)
		if ignoreGone(err) != nil {
			return nil, fmt.Errorf("open the log: %w", err)
		}
		all, err := listRotated(path)
		if active == nil {
			return all, err
		}
		if err == nil && sameFile(path, active) {
			return append(all, part{path: path, file: active}), nil
		}
		active.Close() // it was rotated meanwhile, and may be in the list
		if err != nil {
			return nil, err
		}
	}
}

func closeParts(all []part) {
	if n := len(all); n > 0 && all[n-1].file != nil {
		all[n-1].file.Close()
	}
}

func listRotated(path string) ([]part, error) {
	dir, name := filepath.Split(path)
	var entries []fs.DirEntry
	for range 2 { // one listing can miss both names of a file that is being compressed
		more, err := os.ReadDir(filepath.Clean(dir))
		if ignoreGone(err) != nil {
			return nil, fmt.Errorf("list the log files: %w", err)
		}
		entries = append(entries, more...)
	}
	var all []part
	for _, e := range entries {
		if base, generation, ok := logdir.ParseRotated(e.Name()); ok && base == name {
			all = append(all, part{path: dir + e.Name(), generation: generation})
		}
	}
	slices.SortFunc(all, func(a, b part) int { return cmp.Compare(a.generation, b.generation) })
	return slices.CompactFunc(all, func(a, b part) bool { return a.generation == b.generation }), nil
}

// newestRotated returns the highest generation; 0 if no file is rotated.
func newestRotated(all []part) (generation uint64) {
	for _, p := range all {
		generation = max(generation, p.generation)
	}
	return generation
}

func ignoreGone(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func sameFile(path string, open *os.File) bool {
	if open == nil {
		return false
	}
	a, err := os.Stat(path)
	if err != nil {
		return false
	}
	b, err := open.Stat()
	return err == nil && os.SameFile(a, b)
}

// handle returns the file, open, and what gives it back. A rotated one may have been compressed since it was listed.
func (p part) handle() (f *os.File, done func(), err error) {
	if p.file != nil {
		return p.file, func() {}, nil
	}
	for _, extension := range []string{"", ".gz", ".zst"} {
		if f, err = os.Open(strings.TrimSuffix(p.path, extension) + extension); err == nil {
			return f, func() { f.Close() }, nil
		} else if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return nil, nil, fmt.Errorf("open the log: %w", err)
}

// packed reports whether the file is compressed by now, so that it can only be read from its beginning.
func (p part) packed() bool {
	if strings.HasSuffix(p.path, ".gz") || strings.HasSuffix(p.path, ".zst") {
		return true
	}
	return p.file == nil && p.size() == 0
}

// size is that of the file; 0 if it is gone.
func (p part) size() int64 {
	info, err := p.file.Stat()
	if p.file == nil {
		info, err = os.Stat(p.path)
	}
	if err != nil {
		return 0
	}
	return info.Size()
}

// text is about how many bytes of text the file has.
func (p part) text() int64 {
	if p.packed() {
		return 10 * p.size()
	}
	return p.size()
}
