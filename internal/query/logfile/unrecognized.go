package logfile

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// Unrecognized returns the files that seem to belong to a log but are not named like its rotated files, such as app.jsonl.gz,
// app.1.jsonl and app.jsonl.1.zip.
func Unrecognized(s source.Info, dirs source.DirCache) (paths []string) {
	const stamp = `(?:[-_.]+\d[-_.:T\d]*(?:-size|-time)?)?` // some rotators add their reason
	dir, base := filepath.Split(s.Path)
	ext := filepath.Ext(base)
	stem := strings.TrimSuffix(base, ext)
	similar, err := regexp.Compile(`^` + regexp.QuoteMeta(stem) + stamp + regexp.QuoteMeta(ext) + stamp +
		`(?:\.(?:gz|zst|bz2|xz|zip|7z|lz4|lzo|lz|br|Z|old))?$`)
	if err != nil { // the name is not UTF-8
		return nil
	}
	outputs, _ := layout.ReadHandlers(s.Dir)
	for _, e := range dirs.List(filepath.Dir(s.Path)) {
		isSimilar := strings.HasPrefix(e.Name(), stem) && similar.MatchString(e.Name())
		if e.IsDir() || e.Name() == base || !isSimilar {
			continue
		}
		if log := layout.ActiveNameOf(e.Name()); log != base {
			if _, handled := layout.HandlerOf(outputs, strings.TrimSuffix(s.Name, base)+log); !handled {
				paths = append(paths, dir+e.Name())
			}
		}
	}
	if paths == nil {
		return nil
	}
	all, done, _ := List(s.Path)
	defer done()
	heads := map[uint32]bool{}
	for _, p := range all {
		heads[p.Head()] = true
	}
	return slices.DeleteFunc(paths, func(path string) bool { // ignore copies and empty files
		p := File{Path: path}
		head := p.Head()
		return head != 0 && heads[head] || p.Size() == 0
	})
}

// UnrecognizedNote returns a note on the unrecognized files that are not among the logs in read, or "" if there are none. It
// ends with the advice for one file or for several.
func UnrecognizedNote(unrecognized, read []string, addOne, addEach string) string {
	paths := slices.DeleteFunc(slices.Clone(unrecognized), func(path string) bool {
		dir, name := filepath.Split(path)
		return slices.Contains(read, path) || slices.Contains(read, dir+layout.ActiveNameOf(name))
	})
	switch len(paths) {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("%s is not read: it is not named like a rotated file; %s", paths[0], addOne)
	}
	return fmt.Sprintf("%s and %d more are not read: they are not named like rotated files; %s",
		paths[0], len(paths)-1, addEach)
}
