package reader

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/base/shell"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/undelivered"
	"github.com/logbraid/logbraid/pkg/record"
)

// Caveats returns the reasons why the files hold only part of what was logged: a handler's filter, changed handlers, a
// truncated file, a file with an unrecognized name, or records stuck in buffer files. It may wait briefly to distinguish
// stuck records from those in transit.
func (l *Log) Caveats() (notes []string) {
	dirs := dirCache{}
	for _, s := range l.sources {
		for _, note := range s.caveats(l.sources, dirs) {
			if note != "" && !slices.Contains(notes, note) {
				notes = append(notes, note)
			}
		}
	}
	return notes
}

// caveats returns the notes on one of the sources that are read. Some may be empty.
func (s Source) caveats(read []Source, dirs dirCache) []string {
	if s.pipe != nil {
		return nil
	}
	n := s.readFileNotes(read, dirs)
	return []string{n.TextCopy, s.OmissionsNote(), n.Unrecognized, n.Truncated, n.Undelivered}
}

func (s Source) readFileNotes(read []Source, dirs dirCache) fileNotes {
	if s.isRemote() {
		return s.fetchFileNotes()
	}
	n := fileNotes{Unrecognized: s.unrecognizedNote(read, dirs)}
	if !s.external {
		n.TextCopy = s.textCopyNote
		n.Truncated = s.TruncatedNote()
		n.Undelivered = s.UndeliveredNote()
	}
	return n
}

// OmissionsNote returns a note on the records of the directory that the source never received. It returns "" if the source received
// all of them, or if the user named the file.
func (s Source) OmissionsNote() string {
	if lacks := s.Handler.DescribeOmissions(); lacks != "" && !s.namedByUser {
		return fmt.Sprintf("this is only part of the log in %s: %s", s.Dir, lacks)
	}
	return ""
}

// stuckAfter is how long a buffer may release nothing, while a collector runs, before its records count as stuck.
const stuckAfter = 400 * time.Millisecond

// UndeliveredNote returns a note on how many records are stuck in the directory's buffer files, or "" if none are.
func (s Source) UndeliveredNote() string {
	if s.isRemote() {
		return s.fetchFileNotes().Undelivered
	}
	held := undelivered.CountInDir(s.Dir, stuckAfter)
	if held == 0 {
		return ""
	}
	return fmt.Sprintf("up to %d records are not in the log yet: they stay in buffer files until the master of %s runs again", held, s.Dir)
}

// OutOfRangeNote explains an empty result. It returns a note if the filter's time range lies outside the log's, and otherwise
// "". It reads only the first and last record, so that an empty --since stays as fast as the time index makes it.
func (l *Log) OutOfRangeNote(ctx context.Context, f filter.Filter) string {
	if f.Period() == nil {
		return ""
	}
	var times []time.Time
	for _, s := range l.sources {
		for _, req := range []Request{{}, {Last: 1}} {
			if first, ok := s.readFirst(ctx, req); ok {
				times = append(times, first.Time)
			}
		}
	}
	if times == nil {
		return ""
	}
	return f.Period().OutOfRangeNote(slices.MinFunc(times, time.Time.Compare), slices.MaxFunc(times, time.Time.Compare))
}

// readFirst returns the first record that a request finds. ok is false if there is none, or if the source cannot
// be read again.
func (s Source) readFirst(ctx context.Context, req Request) (first record.Record, ok bool) {
	_ = s.walk(ctx, req, resultSink{skipped: new(skipCounts), serial: true, show: func(f Result) error {
		r, err := record.Parse(slices.Clone(f.Line))
		if err != nil {
			return nil
		}
		first = r
		ok = true
		return errStop
	}})
	return first, ok
}

// UnrecognizedNote returns a note on the files that seem to belong to the log but are not named like its rotated files, such as
// app.jsonl.gz, app.1.jsonl and app.jsonl.1.zip. It ignores files that are among the sources in read. It returns "" if there
// are none.
func (s Source) UnrecognizedNote(read ...Source) string {
	if s.isRemote() {
		return s.fetchFileNotes().Unrecognized
	}
	return s.unrecognizedNote(read, dirCache{})
}

func (s Source) unrecognizedNote(read []Source, dirs dirCache) string {
	all := s.unrecognizedFiles(dirs)
	paths := slices.DeleteFunc(slices.Clone(all), func(path string) bool {
		dir, name := filepath.Split(path)
		active := dir + layout.ActiveNameOf(name)
		return slices.ContainsFunc(read, func(other Source) bool { return other.Path == path || other.Path == active })
	})
	addOne, addEach := "add it with another --dir", "add each with another --dir"
	if s.external {
		addOne = s.backupAdvice(all)
		addEach = addOne
	}
	switch len(paths) {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("%s is not read: it is not named like a rotated file; %s", paths[0], addOne)
	}
	return fmt.Sprintf("%s and %d more are not read: they are not named like rotated files; %s",
		paths[0], len(paths)-1, addEach)
}

var (
	stampPattern              = lazyregexp.New(`\d(?:[-_.:T\d]*\d)?`)
	unsupportedArchivePattern = lazyregexp.New(`\.(?:xz|zip|7z|lz4|lzo|lz|br|Z)$`)
)

// backupAdvice returns the shell patterns that name another program's file together with its backups. They are narrow,
// because shop*.log would also name shopping.log.
func (s Source) backupAdvice(backups []string) string {
	advice := "to read all, pass the arguments "
	stem := strings.TrimSuffix(s.Path, filepath.Ext(s.Path))
	var patterns []string
	for _, path := range backups {
		unpacked := unsupportedArchivePattern.ReplaceAllString(path, "")
		if unpacked != path {
			advice = "to read all, unpack the " + filepath.Ext(path) + " files and pass the arguments "
		}
		pattern := shell.Quote(stem) + stampPattern.ReplaceAllString(strings.TrimPrefix(unpacked, stem), "[0-9]*")
		if !slices.Contains(patterns, pattern) {
			patterns = append(patterns, pattern)
		}
	}
	return advice + strings.Join(append(patterns, shell.Quote(s.Path)), " ")
}

// A dirCache lists each directory once, since a shell pattern may name thousands of its files.
type dirCache map[string][]os.DirEntry

func (c dirCache) list(dir string) []os.DirEntry {
	if c[dir] == nil {
		c[dir], _ = os.ReadDir(dir) // reading the files reports the error
	}
	return c[dir]
}

func (s Source) unrecognizedFiles(dirs dirCache) (paths []string) {
	const stamp = `(?:[-_.]+\d[-_.:T\d]*(?:-size|-time)?)?` // some rotators add their reason
	dir, base := filepath.Split(s.Path)
	ext := filepath.Ext(base)
	stem := strings.TrimSuffix(base, ext)
	similar, err := regexp.Compile(`^` + regexp.QuoteMeta(stem) + stamp + regexp.QuoteMeta(ext) + stamp +
		`(?:\.(?:gz|zst|bz2|xz|zip|7z|lz4|lzo|lz|br|Z|old))?$`)
	if err != nil || s.namedByUser && !s.external { // the name is not UTF-8, or the user chose one file of our log
		return nil
	}
	outputs, _ := layout.ReadHandlers(s.Dir)
	for _, e := range dirs.list(filepath.Dir(s.Path)) {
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
