package reader

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// ErrNoLog is returned when a directory has no JSON log.
var ErrNoLog = layout.ErrNoLog

// errStop is returned by a callback to end a walk early.
var errStop = errors.New("there is nothing more to look for")

// A Log is the records of one or several directories. It holds no file open, and is safe for concurrent use.
type Log struct{ sources []Source }

// A Source is one JSON file with its rotated files.
type Source struct {
	layout.Log
	Dir         string // the log directory
	namedByUser bool   // the user named this file, not its directory

	external bool  // written by another program
	pipe     *pipe // nil for a file

	remote *remoteSource // nil on this machine; otherwise Dir and Path are the page's URL, for messages

	cache         *indexCache
	textCopyNote  string // the caveat about text copies; see withoutTextCopies
	pickedJob     string // the job that a request's "last" or "previous" means, if its apps have changed that; see resolveJobByApps
	pickedJobNote string
}

// Open finds the JSON log in each of the given directories. A path may also name a JSON file, even one that does not exist
// yet, the log file of another program, or the URL of a status page.
func Open(paths ...string) (*Log, error) { return openLog(paths, false) }

// OpenWithPipes is Open for a command that opens its log once. A path may also be [Stdin] or a named pipe. The Log caches
// index summaries between requests.
func OpenWithPipes(paths ...string) (*Log, error) {
	l, err := openLog(paths, true)
	for i := 0; err == nil && i < len(l.sources); i++ {
		l.sources[i].cache = new(indexCache)
	}
	return l, err
}

func openLog(paths []string, pipes bool) (*Log, error) {
	pages, err := openPages(paths)
	if err != nil {
		return nil, err
	}
	l := &Log{}
	for i, path := range paths {
		if remote.IsURL(path) {
			l.sources = append(l.sources, pages[remote.Name(path)]...)
			delete(pages, remote.Name(path)) // it may be named twice
			continue
		}
		if pipes && isPipe(path) {
			if !slices.Contains(paths[:i], path) {
				l.sources = append(l.sources, Source{Log: layout.Log{Path: path}, external: true, pipe: &pipe{path: path}})
			}
			continue
		}
		s, err := Locate(path)
		if err != nil {
			return nil, err
		}
		s.external = s.namedByUser && !s.Handler.JSON && isExternalLog(s.Path)
		if !slices.Contains(l.sources, s) {
			l.sources = append(l.sources, s)
		}
	}
	l.sources = withoutTextCopies(l.sources)
	return l, nil
}

// Locate returns the source for one local path, which is interpreted as by [Open].
func Locate(path string) (Source, error) {
	path = filepath.Clean(path)
	info, err := os.Stat(path)
	isDir := err == nil && info.IsDir()
	if isDir || err != nil && !looksLikeFile(path) {
		log, err := layout.FindMainLog(path)
		return Source{Log: log, Dir: path}, err
	}
	if err == nil && !info.Mode().IsRegular() {
		return Source{}, fmt.Errorf("%s is neither a log directory nor a regular file; save its output to a file first", path)
	}
	s := Source{Log: layout.Log{Path: path, Name: filepath.Base(path)}, Dir: filepath.Dir(path), namedByUser: true}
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

// Sources returns the log's sources. The caller must not change them.
func (l *Log) Sources() []Source { return l.sources }

// AsLog returns a Log with only this source.
func (s Source) AsLog() *Log { return &Log{[]Source{s}} }

// A Request selects records and controls how they are read. The zero value selects all.
type Request struct {
	Filter filter.Filter
	Job    string // "last", "previous", or a job's ID or number; "" for all jobs
	// JobApps makes "last" and "previous" count only the jobs of these apps. Unlike Filter.Apps it selects no records.
	JobApps []string
	Last    int // how many of the newest matches to show; 0 for all, -1 for none
	// ContextRecords is how many records of context to show before and after each match. Context records pass the filter's time
	// range, run, apps and workers; its other conditions do not apply to them.
	ContextRecords int
	TimeZone       *time.Location // the zone that the user named, or nil; only for a note on another program's times

	// Throttled limits Follow to about 5% of a processor. Follow then skips records if the log grows faster than it can read,
	// and reports the gap. For Last it searches only the newest part of a large log.
	Throttled bool
	// Unordered makes Read read several directories one after another, which is faster than merging them.
	Unordered bool
	// SkipZonesBelowLevel skips the zones in which the index shows no record of this level or higher.
	// Damage in those zones is not reported.
	SkipZonesBelowLevel record.Level
	// OmitMatchHints means that the caller produces the hints for a non-empty result itself, with [filter.NewHintsForMatches].
	OmitMatchHints bool
	// Progress is called periodically with the bytes read and the total, both in stored bytes of the current source.
	Progress func(done, total int64)

	// Committed stops at the journal's last commit, and gives each record its Cursor. From, Checker and UntilJobEnd
	// require a log with one source.
	Committed bool
	From      Cursor    // resume after this record
	SkipTo    time.Time // start anywhere before the first record at or after this time
	// UntilJobEnd makes Follow return once Job has ended or died and all its records are read. It implies Committed.
	UntilJobEnd bool
	// Prefilter is a prefilter for a caller that needs every record and does its own matching. It omits nothing and only sets
	// Result.FailsPrefilter.
	Prefilter filter.Filter
	// Checker, with Committed, validates each record just before it is shown, so the caller finds the record's fields
	// in it without a second scan. It may be nil.
	Checker *jsonline.Picker

	marked *markedJob // see JobMark.Request

	ref            Ref  // the record that Log.Around searches for
	useEstimate    bool // start near an estimate of ref's position
	skipValidation bool // the caller parses the lines, so they need no validation
	trailersOnly   bool // the caller needs only the trailer of each line
}

// Read calls show for each selected record, oldest first, and returns at the end of the log.
func (l *Log) Read(ctx context.Context, req Request, show func(Result) error) error {
	return l.Follow(ctx, req, show, nil)
}

// Follow is like Read, but then waits for new records, across rotations and collector restarts. It delivers no record twice,
// and reports gaps to show in Result.Notice. It calls idle before each pause.
//
// Follow returns when ctx ends, or with an error from the disk, show or idle. It also returns at the end of the requested
// job if a later job had already started.
func (l *Log) Follow(ctx context.Context, req Request, show func(Result) error, idle func() error) error {
	needsHints := !req.Throttled && req.Last >= 0
	hints := filter.NewHints(req.Filter)
	if err := showInfo(show, req.Filter.Period().UntilNote()); err != nil {
		return err
	}
	matched := false
	if needsHints && idle == nil && l.searchesEveryLine(req) {
		req.Filter = hints.Watch(req.Filter)
	}
	explain := func() error {
		if !needsHints {
			return nil
		}
		needsHints = false
		notes, err := l.ResolveHints(ctx, hints)
		return errors.Join(err, showNotes(show, notes))
	}
	var wait func(time.Duration) error
	if idle != nil {
		wait = func(d time.Duration) error {
			if err := errors.Join(cmp.Or(explain(), l.Err()), idle()); err != nil {
				return err
			}
			backoff.Wait(ctx, d)
			return ctx.Err()
		}
	}
	var skipped skipCounts
	err := l.walk(ctx, req, resultSink{skipped: &skipped, wait: wait, show: func(f Result) error {
		if !matched && f.Match {
			matched = true
			hints.StopWatching()
			needsHints = needsHints && !req.OmitMatchHints && req.Last == 0
			hints = filter.NewHintsForMatches(req.Filter)
		}
		return show(f)
	}})
	if err == nil {
		err = errors.Join(showNotes(show, skipped.notes()), explain())
	}
	emptyResult := !matched && req.Last >= 0
	if err == nil && idle == nil && emptyResult {
		err = showInfo(show, l.OutOfRangeNote(ctx, req.Filter))
	}
	err = cmp.Or(err, l.Err())
	if err == nil && idle != nil {
		return idle()
	}
	return err
}

// searchesEveryLine reports whether a request without matches passes every line of the log through a Scanner and a Matcher, as
// [filter.Hints.Watch] requires.
func (l *Log) searchesEveryLine(req Request) bool {
	allTimes := req.Filter.Since.IsZero() && req.Filter.Until.IsZero() && req.SkipTo.IsZero()
	wholeLog := req.Job == "" && req.marked == nil && req.Filter.Expr.RequiredJob() == "" && allTimes
	plainSearch := req.ContextRecords == 0 && req.ref.Seq == 0 && !req.Committed && req.SkipZonesBelowLevel == 0
	unwatched := func(s Source) bool { return s.external || s.isRemote() }
	return wholeLog && plainSearch && !slices.ContainsFunc(l.sources, unwatched)
}

// ScanParallel adds each selected record to a batch, in no particular order. It validates only the start and end of a line;
// the batch parses the rest. It calls newBatch only a few times, since batches are reused. The notes describe what was skipped.
func (l *Log) ScanParallel(ctx context.Context, req Request, newBatch func() Batch) (notes []string, err error) {
	var skipped skipCounts
	rest := newBatch() // for records that arrive one at a time, such as those of several directories
	held := 0
	req.Unordered = true
	req.skipValidation = true
	out := resultSink{skipped: &skipped, show: func(f Result) error {
		if f.Notice != "" {
			notes = append(notes, f.Notice)
		} else if !rest.Add(f.Line) {
			skipped.invalid++
		}
		held += len(f.Line)
		if held < chunkSize {
			return nil
		}
		held = 0
		return rest.Flush()
	}}
	if req.Last == 0 {
		out.newBatch = newBatch
	}
	if err := l.walk(ctx, req, out); err != nil {
		return nil, err
	}
	return append(notes, skipped.notes()...), rest.Flush()
}

// A resultSink receives the results of a walk.
type resultSink struct {
	show    func(Result) error
	wait    func(time.Duration) error // pauses a follower; nil if the walk ends at the end of the log
	skipped *skipCounts

	newBatch  func() Batch        // if set, matches go to batches instead of show
	visitFile func(logFile) error // if set, it is called for each file instead of searching it
	serial    bool                // no parallel search, because many walks run at once
	arrivals  *arrivals           // set by a merge that follows a remote source
}

func (l *Log) walk(ctx context.Context, req Request, out resultSink) (err error) {
	if len(req.Filter.RelatedFields) > 0 {
		return l.walkRelated(ctx, req, out)
	}
	req.Filter, err = l.AttachJobResolver(ctx, req.Filter)
	if err != nil {
		return err
	}
	if req.Filter.OutputsJob() {
		out = out.withJobField(req.Filter.JobOf)
	}
	req.UntilJobEnd = req.UntilJobEnd && out.wait != nil
	if req.UntilJobEnd {
		if err := checkUntilJobEnd(req, l.sources); err != nil {
			return err
		}
		req.Committed = true // only the journal shows that a job's last records will not be rolled back
	}
	sources, err := l.sourcesWithJob(ctx, &req, out.wait != nil)
	switch {
	case err != nil:
		return err
	case len(sources) == 1:
		return sources[0].walk(ctx, req, out)
	}
	out.newBatch = nil
	if !req.Unordered || req.Last != 0 || out.wait != nil {
		return merge(ctx, sources, req, out)
	}
	out.show = newSeenSet(0).withDedupe(out.show)
	for _, s := range sources {
		if err := s.walk(ctx, req, out); err != nil {
			return err
		}
	}
	return nil
}
