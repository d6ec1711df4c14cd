package reader

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// ErrNoLog comes when a directory has no JSON log.
var ErrNoLog = layout.ErrNoLog

// errEnough ends a walk early.
var errEnough = errors.New("there is nothing more to look for")

// A Log is the records of one or several directories. It holds no file open, and is safe for concurrent use.
type Log struct{ sources []Source }

// A Source is one JSON file with its rotated files.
type Source struct {
	layout.Log
	Dir   string // the log directory
	named bool   // its user asked for this very file, and knows what it lacks

	foreign bool  // it is another program's
	pipe    *pipe // nil: it is a file

	memory   *indexMemory
	copyNote string // on text files with the same records that were named too
}

// Open finds the JSON log in each of some directories. A path may also name a JSON file, even one that is yet to be written, or
// the log file of another program.
func Open(paths ...string) (*Log, error) { return openLog(paths, false) }

// OpenWithPipes is Open for a program that opens its log once. A path may also be [Stdin] or a named pipe.
func OpenWithPipes(paths ...string) (*Log, error) {
	l, err := openLog(paths, true)
	for i := 0; err == nil && i < len(l.sources); i++ {
		l.sources[i].memory = new(indexMemory)
	}
	return l, err
}

func openLog(paths []string, pipes bool) (*Log, error) {
	l := &Log{}
	for i, path := range paths {
		if pipes && isPipe(path) {
			if !slices.Contains(paths[:i], path) {
				l.sources = append(l.sources, Source{Log: layout.Log{Path: path}, foreign: true, pipe: &pipe{path: path}})
			}
			continue
		}
		s, err := Locate(path)
		if err != nil {
			return nil, err
		}
		s.foreign = s.named && !s.Output.JSON && isForeign(s.Path)
		if !slices.Contains(l.sources, s) {
			l.sources = append(l.sources, s)
		}
	}
	l.sources = withoutTextCopies(l.sources)
	return l, nil
}

// Locate finds the log that one path of [Open] stands for.
func Locate(path string) (Source, error) {
	path = filepath.Clean(path)
	info, err := os.Stat(path)
	if err == nil && info.IsDir() || err != nil && !namesFile(path) {
		log, err := layout.Find(path)
		return Source{Log: log, Dir: path}, err
	}
	if err == nil && !info.Mode().IsRegular() {
		return Source{}, fmt.Errorf("%s is neither a log directory nor a regular file; save its output to a file first", path)
	}
	s := Source{Log: layout.Log{Path: path, Name: filepath.Base(path)}, Dir: filepath.Dir(path), named: true}
	if dir, name, ok := layout.DirOf(path); ok {
		outputs, _ := layout.ReadOutputs(dir)
		s.Dir, s.Name = dir, name
		s.Output, _ = layout.OutputOf(outputs, name)
	}
	return s, nil
}

// namesFile tells a file that does not exist now from a directory such as run.1.
func namesFile(path string) bool {
	rotated, _ := layout.ListRotated(path)
	ext := filepath.Ext(path)
	return strings.Contains(ext, "json") || ext == ".log" || ext != "" && len(rotated) > 0
}

// Alone is the log of this source only.
func (s Source) Alone() *Log { return &Log{[]Source{s}} }

// A Request says which records are asked for, and how they are read. The zero value asks for all.
type Request struct {
	Filter filter.Filter
	Job    string // "last", "previous", or a job's ID or number; "": all
	Last   int    // only the newest records, so many; 0: all, -1: none
	// Around is how many records before and after each match are shown as well: records of the time, the run, the apps and
	// the workers that are asked for, whatever they say.
	Around int

	// Light has Follow take at most about a twentieth of a processor. It leaves out what is written faster than it can read, and
	// says so. For the Last records it searches only the newest part of a large log.
	Light bool
	// Unordered has Read go through several directories one after another, which is faster than merging them.
	Unordered bool
	// SkipBelow, with Filter.Since, leaves unread what the index knows to have no record of this level. Damage there goes unreported.
	SkipBelow record.Level
	// OwnHints says that the caller explains an answer that is not empty, with [filter.NewHintsForAnswer].
	OwnHints bool
	// Progress is called now and then, with the stored bytes of the log that is being read.
	Progress func(done, total int64)

	// Committed stops at the journal's last commit, and gives each record its Cursor. It is for a log of one source, as are:
	Committed bool
	From      Cursor    // begin behind this record
	SkipTo    time.Time // begin anywhere before the first record since then
	// UntilEnd has Follow return when Job has ended or died, and all of it is read. It implies Committed.
	UntilEnd bool
	// Sift is the filter of a caller who needs all records and matches them itself. It leaves nothing out: see Found.RuledOut.
	Sift filter.Filter

	ref       Ref  // the record that Around looks for
	guess     bool // where it stands
	unchecked bool // the caller parses the lines, so they need no validation
}

// Read calls show for the records that are asked for, oldest first, and returns when there are no more.
func (l *Log) Read(ctx context.Context, req Request, show func(Found) error) error {
	return l.Follow(ctx, req, show, nil)
}

// Follow reads as Read does, and goes on with what is written from then on, over rotations and new starts of the collector.
// Nothing comes twice, and show learns where something is left out. Follow calls idle before each pause. It ends with ctx's
// error, or one of the disk, show or idle; or with the job that is asked for, if another had begun already.
func (l *Log) Follow(ctx context.Context, req Request, show func(Found) error, idle func() error) error {
	doubtful, hints := !req.Light && req.Last >= 0, filter.NewHints(req.Filter)
	if err := showRemark(show, req.Filter.Period().EndNote()); err != nil {
		return err
	}
	matched := false
	if doubtful && idle == nil && l.searchesEveryLine(req) {
		req.Filter = hints.Watch(req.Filter)
	}
	explain := func() error {
		if !doubtful {
			return nil
		}
		doubtful = false
		notes, err := l.Explain(ctx, hints)
		return errors.Join(err, showNotes(show, notes))
	}
	var wait func(time.Duration) error
	if idle != nil {
		wait = func(d time.Duration) error {
			if err := errors.Join(explain(), idle()); err != nil {
				return err
			}
			return sleep(ctx, d)
		}
	}
	var skipped skipped
	err := l.run(ctx, req, output{skipped: &skipped, wait: wait, show: func(f Found) error {
		if !matched && f.Match {
			matched = true
			hints.StopWatching()
			doubtful, hints = doubtful && !req.OwnHints && req.Last == 0, filter.NewHintsForAnswer(req.Filter)
		}
		return show(f)
	}})
	if err == nil {
		err = errors.Join(showNotes(show, skipped.notes()), explain())
	}
	if err == nil && idle == nil && !matched && req.Last >= 0 {
		err = showRemark(show, l.ExplainPeriod(ctx, req.Filter))
	}
	if err == nil && idle != nil {
		return idle()
	}
	return err
}

// searchesEveryLine reports whether a request that matches nothing takes the whole log through a Scan and a Matcher.
func (l *Log) searchesEveryLine(req Request) bool {
	return req.Job == "" && req.Filter.Since.IsZero() && req.Filter.Until.IsZero() && req.SkipTo.IsZero() && req.Around == 0 &&
		req.ref.Seq == 0 && !req.Committed && !slices.ContainsFunc(l.sources, func(s Source) bool { return s.foreign })
}

// Scan calls see for each record that is asked for, in no particular order. It has checked only the ends of a line: see
// parses the rest, and finish returns how many lines it found invalid. The notes say what was left out.
func (l *Log) Scan(ctx context.Context, req Request, see func(line []byte) error, finish func() (invalid int, err error)) (notes []string, err error) {
	var skipped skipped
	req.Unordered, req.unchecked = true, true
	err = l.run(ctx, req, output{skipped: &skipped, match: see, show: func(f Found) error {
		if f.Missed == "" {
			return see(f.Line)
		}
		notes = append(notes, f.Missed)
		return nil
	}})
	if err != nil {
		return nil, err
	}
	invalid, err := finish()
	skipped.invalid += invalid
	return append(notes, skipped.notes()...), err
}

// Gather is Scan on all processors: the records go into batches, which parse them. It calls newBatch a few times.
func (l *Log) Gather(ctx context.Context, req Request, newBatch func() Batch) (notes []string, err error) {
	var skipped skipped
	rest, held := newBatch(), 0 // for the records that have to pass one by one, as those of several directories do
	req.Unordered, req.unchecked = true, true
	out := output{skipped: &skipped, show: func(f Found) error {
		if f.Missed != "" {
			notes = append(notes, f.Missed)
		} else if !rest.Add(f.Line) {
			skipped.invalid++
		}
		held += len(f.Line)
		if held < pieceSize {
			return nil
		}
		held = 0
		return rest.Flush()
	}}
	if req.Last == 0 {
		out.newBatch = newBatch
	}
	if err := l.run(ctx, req, out); err != nil {
		return nil, err
	}
	return append(notes, skipped.notes()...), rest.Flush()
}

// Explain reads the log until hints has found all its fields, and returns what there is to say of the others.
func (l *Log) Explain(ctx context.Context, hints *filter.Hints) ([]string, error) {
	if !l.Foreign() {
		hints.HasJobs()
	}
	err := l.explain(ctx, hints, filter.Filter{}, func() bool { return hints.Done() || hints.CanNarrow() })
	if err == nil && hints.CanNarrow() {
		err = l.explain(ctx, hints, hints.Narrow(), hints.Settled)
	}
	if errors.Is(err, errReadOnce) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return hints.Notes(), nil
}

func (l *Log) explain(ctx context.Context, hints *filter.Hints, f filter.Filter, enough func() bool) error {
	if enough() {
		return nil
	}
	err := l.run(ctx, Request{Filter: f, Unordered: true, unchecked: true}, output{skipped: new(skipped), show: func(f Found) error {
		if f.Missed != "" {
			return nil
		}
		hints.Add(f.Line)
		if enough() {
			return errEnough
		}
		return nil
	}})
	if errors.Is(err, errEnough) || errors.Is(err, ErrNoLog) {
		return nil
	}
	return err
}

// An output is where a walk delivers.
type output struct {
	show    func(Found) error
	match   func(line []byte) error   // nil, or does what show does with a match; a Found costs a tenth of a query's time
	wait    func(time.Duration) error // pauses a reader that follows; nil: it ends with the files
	skipped *skipped

	newBatch     func() Batch     // nil, or takes the matches in place of show
	instead      func(part) error // nil, or takes each file in place of a search
	oneProcessor bool             // many walks run at the same time
}

func (l *Log) run(ctx context.Context, req Request, out output) (err error) {
	if len(req.Filter.Related) > 0 {
		return l.runRelated(ctx, req, out)
	}
	if req.Filter, err = l.DeriveJob(ctx, req.Filter); err != nil {
		return err
	}
	if req.Filter.ShowsJob() {
		out = out.withJobField(req.Filter.JobOf)
	}
	req.UntilEnd = req.UntilEnd && out.wait != nil
	if req.UntilEnd {
		if err := checkUntilEnd(req, l.sources); err != nil {
			return err
		}
		req.Committed = true // the journal, unlike a file's size, says that a job's last records are there to stay
	}
	sources, err := l.withJob(ctx, &req)
	switch {
	case err != nil:
		return err
	case len(sources) == 1:
		return sources[0].walk(ctx, req, out)
	}
	out.match, out.newBatch = nil, nil
	if !req.Unordered || req.Last != 0 || out.wait != nil {
		return merge(ctx, sources, req, out)
	}
	out.show = newSeen(0).once(out.show)
	for _, s := range sources {
		if err := s.walk(ctx, req, out); err != nil {
			return err
		}
	}
	return nil
}
