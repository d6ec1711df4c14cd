package reader

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/store/layout"
)

// UnrecognizedNote returns a note on the files that seem to belong to the log but are not named like its rotated files, such as
// app.jsonl.gz, app.1.jsonl and app.jsonl.1.zip. It ignores files that are among the sources in read. It returns "" if there
// are none.
func (s Source) UnrecognizedNote(read ...Source) string {
	paths := slices.DeleteFunc(s.unrecognizedFiles(), func(path string) bool {
		return slices.ContainsFunc(read, func(other Source) bool { return other.Path == path })
	})
	switch len(paths) {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("%s is not read: it is not named like a rotated file; add it with another --dir", paths[0])
	}
	return fmt.Sprintf("%s and %d more are not read: they are not named like rotated files; add each with another --dir", paths[0], len(paths)-1)
}

func (s Source) unrecognizedFiles() (paths []string) {
	const stamp = `(?:[-_.]\d[-_.:T\d]*)?`
	dir, base := filepath.Split(s.Path)
	ext := filepath.Ext(base)
	similar, err := regexp.Compile(`^` + regexp.QuoteMeta(strings.TrimSuffix(base, ext)) + stamp + regexp.QuoteMeta(ext) + stamp +
		`(?:\.(?:gz|zst|bz2|xz|zip|7z|lz4|lzo|lz|br|Z|old))?$`)
	if err != nil || s.explicit { // the name is not UTF-8, or the user named the file
		return nil
	}
	entries, _ := os.ReadDir(filepath.Dir(s.Path)) // reading the files reports the error
	outputs, _ := layout.ReadHandlers(s.Dir)
	for _, e := range entries {
		if log := layout.ActiveNameOf(e.Name()); log != base && !e.IsDir() && similar.MatchString(e.Name()) {
			if _, handled := layout.HandlerOf(outputs, strings.TrimSuffix(s.Name, base)+log); !handled {
				paths = append(paths, dir+e.Name())
			}
		}
	}
	if paths == nil {
		return nil
	}
	all, done, _ := openFiles(s.Path)
	defer done()
	heads := map[uint32]bool{}
	for _, p := range all {
		heads[p.readHeadHash()] = true
	}
	return slices.DeleteFunc(paths, func(path string) bool { // ignore copies and empty files
		p := logFile{layout.File{Path: path}}
		head := p.readHeadHash()
		return head != 0 && heads[head] || p.size() == 0
	})
}
