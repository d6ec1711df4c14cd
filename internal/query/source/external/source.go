// Package external implements [source.Source] for another program's log, in a file or a pipe. It is parsed as it is read, from
// the start unless only a tail is wanted. Each file becomes one run of a worker that is named after the file.
package external

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/base/shell"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/query/source/directory"
)

// A Source is another program's log.
type Source struct {
	source.Info
	pipe *pipe                      // nil for a file
	last *atomic.Pointer[time.Time] // see LastTime; nil for a pipe
	rows *atomic.Bool               // see HasRows
}

// NewFile returns the source for a file and its rotated files.
func NewFile(info source.Info) Source {
	info.External = true
	return Source{Info: info, last: new(atomic.Pointer[time.Time]), rows: new(atomic.Bool)}
}

// NewPipe returns the source for [Stdin] or a named pipe.
func NewPipe(path string) Source {
	info := source.Info{Path: path, External: true, ReadOnce: true}
	return Source{Info: info, pipe: &pipe{path: path}, rows: new(atomic.Bool)}
}

// Describe implements [source.Source].
func (s Source) Describe() source.Info { return s.Info }

// LastTime returns the time of a file's last record, as the latest Read has seen it, whatever that has selected. It returns nil if
// no Read has reached the end. To find that record again, a compressed file and some formats would have to be parsed whole.
func (s Source) LastTime() *time.Time {
	if s.last == nil {
		return nil
	}
	return s.last.Load()
}

// HasRows reports whether a Read has met a row of a JSON array. It does so before that row is shown.
func (s Source) HasRows() bool { return s.rows.Load() }

// Jobs counts all records. A pipe may carry the start and end records of jobs.
func (s Source) Jobs(ctx context.Context, w source.JobWindow) ([]source.Job, []string, error) {
	return directory.CountJobs(ctx, s, w)
}

// JobIndex returns nil.
func (Source) JobIndex() source.JobIndex { return nil }

// Coverage is empty.
func (Source) Coverage() source.Coverage { return source.Coverage{} }

// Err returns nil.
func (Source) Err() error { return nil }

// Caveats names the backups of a file that are not read.
func (s Source) Caveats(_ context.Context, req source.CaveatRequest) source.Caveats {
	if s.pipe != nil || req.SkipFiles {
		return source.Caveats{}
	}
	backups := logfile.Unrecognized(s.Info, req.Dirs)
	advice := s.backupAdvice(backups)
	return source.Caveats{Unrecognized: logfile.UnrecognizedNote(backups, req.Paths, advice, advice)}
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
