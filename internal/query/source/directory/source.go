package directory

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// A Source is one JSON file of a collector, with its rotated files.
type Source struct {
	source.Info
	cache        *indexCache
	textCopyNote string
	readWith     []string
}

// Options are the optional settings of a [Source].
type Options struct {
	KeepIndex    bool   // keep the index's summaries in memory between requests
	TextCopyNote string // is returned as Caveats.TextCopy

	// ReadWith has the paths of the logs that are read together with this one. They may be rotated files that were moved away.
	ReadWith []string
}

// New returns the source for a log that [Locate] has found.
func New(info source.Info, o Options) Source {
	s := Source{Info: info, textCopyNote: o.TextCopyNote, readWith: o.ReadWith}
	if o.KeepIndex {
		s.cache = new(indexCache)
	}
	return s
}

// Locate finds the JSON log of a directory. The path may also name a file, even one that does not exist yet.
func Locate(path string) (source.Info, error) {
	path = filepath.Clean(path)
	info, err := os.Stat(path)
	isDir := err == nil && info.IsDir()
	if isDir || err != nil && !looksLikeFile(path) {
		log, err := layout.FindMainLog(path)
		return source.Info{Log: log, Dir: path}, err
	}
	if err == nil && !info.Mode().IsRegular() {
		return source.Info{}, fmt.Errorf("%s is neither a log directory nor a regular file; save its output to a file first", path)
	}
	s := source.Info{Path: path, Name: filepath.Base(path), Dir: filepath.Dir(path), NamedByUser: true}
	if dir, name, ok := layout.LogDirOf(path); ok {
		outputs, _ := layout.ReadHandlers(dir)
		s.Dir, s.Name = dir, name
		s.Handler, _ = layout.HandlerOf(outputs, name)
	}
	return s, nil
}

// looksLikeFile guesses whether a path that does not exist names a log file rather than a directory such as run.1.
func looksLikeFile(path string) bool {
	rotated, _ := layout.ListRotated(path)
	ext := filepath.Ext(path)
	hasLogExt := strings.Contains(ext, "json") || ext == ".log"
	return hasLogExt || ext != "" && len(rotated) > 0
}

// Describe implements [source.Source].
func (s Source) Describe() source.Info { return s.Info }

// JobIndex implements [source.Source].
func (s Source) JobIndex() source.JobIndex { return s }

// Err returns nil.
func (Source) Err() error { return nil }

// Coverage implements [source.Source].
func (s Source) Coverage() source.Coverage {
	c := source.Coverage{SeveralHosts: layout.HasSeveralHosts(s.Dir)}
	part, _ := layout.ReadPart(s.Dir) // the verdict reports a damaged file
	if part.ID != "" {
		c.Parts = []verdict.Part{part}
	}
	return c
}
