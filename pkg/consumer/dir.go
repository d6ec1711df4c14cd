package consumer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/jobs"
	"github.com/logbraid/logbraid/internal/query/readahead"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// errStopped ends the reading when the caller has exited the loop.
var errStopped = errors.New("the caller stopped iterating")

// A dirReader reads a log directory. Each loop reopens the files, at the checkpoint.
type dirReader struct {
	cfg        Config
	paths      []string // see absolutePaths
	checkpoint *checkpoint
	closeCtx   context.Context
	cancel     func()

	merged *mergedRead // nil for one log; owned by the loop under way

	// Owned by merged, or else by the loop under way.
	job                jobSelection
	onward             *jobs.Onward // nil unless the loop itself leaves out the jobs before "last"
	retry              remote.Retry // of opening a page; it spans loops, which may be shorter than an outage
	matcher            *filter.Matcher
	parser             *parser
	feedback           feedbackWarner
	hints              *filter.Hints // nil once a record has matched, or they were given
	trailerScanner     jsonline.TrailerScanner
	isMerge            bool            // of several logs
	logIsUnfiltered    bool            // the file gets every record of a run, so a seq that it lacks is a gap
	reportedNotices    map[string]bool // caveats, which come once
	noticesSinceRecord map[string]bool // notes since the last record, which the next loop finds again
	current            checkpointStep  // the line that is being yielded, or on which the last loop was left
}

func (c Config) waitsForLog() bool { return c.Follow && !c.UntilEnd }

// A checkpointStep moves the checkpoint past one line.
type checkpointStep struct {
	to      reader.Cursor
	run     string
	seq     uint64
	pending bool
	job     *jobSelection // if not nil, the step only changes the selection
}

// markLineHandled counts the current line as handled.
func (d *dirReader) markLineHandled() error {
	if !d.current.pending {
		return nil
	}
	d.current.pending = false
	return d.checkpoint.advance(d.current)
}

func (d *dirReader) commit() error {
	if !d.checkpoint.retain() {
		return errClosed
	}
	err := d.markLineHandled()
	d.checkpoint.hasUncommitted.Store(false)
	return errors.Join(err, d.checkpoint.release())
}

func newDirReader(cfg Config, window *readahead.Window) (*dirReader, error) {
	log, err := openLog(cfg.paths())
	if err != nil && !(cfg.waitsForLog() && errors.Is(err, reader.ErrNoLog)) {
		return nil, err
	}
	checkpoint, err := openCheckpoint(cfg, log)
	if err != nil {
		return nil, err
	}
	cfg.Since = *checkpoint.Since
	d := &dirReader{
		cfg:                cfg,
		paths:              cfg.absolutePaths(),
		checkpoint:         checkpoint,
		matcher:            newMatcher(cfg),
		parser:             newParser(),
		hints:              filter.NewHints(cfg.filter()),
		reportedNotices:    map[string]bool{},
		noticesSinceRecord: map[string]bool{},
	}
	if cfg.Follow || cfg.UntilEnd {
		d.retry.For = cfg.RetryFor
	}
	if d.checkpoint.Cursor.HeadHash != 0 {
		d.hints = nil // finding nothing new is no reason to read the whole log again
	}
	d.closeCtx, d.cancel = context.WithCancel(context.Background())
	if window != nil {
		d.checkpoint.acked = newAckedProgress(d.checkpoint.progress, window)
		go d.checkpoint.saveLoop(d.closeCtx)
	}
	return d, nil
}

func (d *dirReader) close() error {
	d.cancel()
	return d.checkpoint.release()
}

func (d *dirReader) records(ctx context.Context, yield func(record.Record, error) bool) {
	if !d.checkpoint.retain() {
		return
	}
	defer func() {
		if err := d.checkpoint.release(); err != nil {
			d.cfg.Diagnostics.Warn("checkpoint not saved; records will be repeated", "error", err)
		}
	}()
	reading, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(d.closeCtx, cancel)()
	err := d.read(reading, func(rec record.Record, gap error) error {
		if !yield(rec, gap) {
			return errStopped
		}
		return cmp.Or(ctx.Err(), d.closeCtx.Err())
	})
	switch {
	case err == nil, errors.Is(err, errStopped), d.closeCtx.Err() != nil:
	case ctx.Err() == nil:
		yield(record.Record{}, err)
	case !d.cfg.Follow:
		yield(record.Record{}, fmt.Errorf("read cut short before the end of the log: %w", ctx.Err()))
	}
}

// A deliverFunc yields a record or a gap. After an error it must not be called again.
type deliverFunc func(record.Record, error) error

func (d *dirReader) read(ctx context.Context, out deliverFunc) error {
	if d.merged != nil {
		return d.merged.deliver(ctx, out)
	}
	if err := d.markLineHandled(); err != nil {
		return err
	}
	log, err := d.awaitLog(ctx)
	if err != nil {
		return err
	}
	if len(log.Sources()) == 1 {
		return d.readLog(ctx, log, out)
	}
	d.merged, err = d.startMerge(log)
	if err != nil {
		return err
	}
	return d.merged.deliver(ctx, out)
}

// isFiltered reports whether a source's file may get only some records of a run.
func isFiltered(source reader.SourceInfo) bool {
	h := source.Handler
	isMain := h.Main || source.Name == layout.DefaultLog
	return !isMain || h.DescribeOmissions() != "" || strings.Contains(h.Path, "{logger}")
}

func (d *dirReader) readLog(ctx context.Context, log *reader.Log, out deliverFunc) error {
	ctx = reader.AsFollower(ctx, d.retry.For)
	sawGap := false
	deliver := out
	out = func(r record.Record, err error) error {
		sawGap = sawGap || err != nil
		return deliver(r, err)
	}
	sources := log.Sources()
	d.isMerge = len(sources) > 1
	d.logIsUnfiltered = !slices.ContainsFunc(sources, isFiltered)
	for _, caveat := range d.fileCaveats(ctx, log) {
		if err := out.reportOnce(d.reportedNotices, caveat); err != nil {
			return err
		}
	}
	if note := log.PartNote(d.cfg.filter()); note != "" && !d.reportedNotices[note] {
		d.reportedNotices[note] = true
		d.cfg.Diagnostics.WarnContext(problem.AsNote(ctx), note) // no Gap: the directory has all of its own records
	}
	f, err := log.AttachJobResolver(ctx, d.cfg.filter())
	if err != nil {
		return err
	} else if f.UsesJob() {
		d.matcher = filter.NewMatcher(f)
	}
	job := d.cfg.Job
	if !d.isMerge {
		job, err = d.selectJob(ctx, log, out)
		if err != nil {
			return err
		}
	}
	// The filter is applied here, since gaps show only among all records.
	req := reader.Request{
		Selection: reader.Selection{Job: job, JobApps: d.cfg.Filter.Apps},
		ReadOptions: reader.ReadOptions{
			UntilJobEnd: d.cfg.UntilEnd,
			RetryFor:    d.cfg.RetryFor,
			Committed:   true,
			From:        d.checkpoint.Cursor,
			SkipTo:      d.cfg.Since,
			Prefilter:   f,
		},
	}
	if !d.isMerge { // a merge reads other lines before it shows one
		req.Checker = d.parser.picker
	}
	if d.isOneAnswer() && req.From.HeadHash == 0 && log.HasExpiredFiles(ctx) {
		d.checkpoint.Partial = true // it asks for what is kept, which may begin anywhere in a run
	}
	if req.From.HeadHash != 0 {
		req.SkipTo = time.Time{}
	} else if err := d.reportDeletedStart(ctx, log, req.Selection, out); err != nil {
		return err
	}
	handle := func(found reader.Result) error {
		if found.OnConnection {
			d.cfg.Diagnostics.WarnContext(problem.AsNote(ctx), found.Notice)
			return nil
		}
		if f.JobOf != nil && f.JobOf(found.Line) == "" { // a page may have failed, and the filter would skip the record
			if err := log.Err(); err != nil {
				return err
			}
		}
		if d.isMerge && found.Line != nil && !found.FailsPrefilter {
			d.parser.picker.Pick(found.Line)
		}
		return d.handleResult(ctx, found, out)
	}
	if d.cfg.Follow || d.cfg.UntilEnd {
		err = log.Follow(ctx, req, handle, func() error {
			d.feedback.CaughtUp()
			return d.checkpoint.saveIfDue()
		})
	} else {
		err = log.Read(ctx, req, handle)
		if err == nil {
			err = d.finishRead(ctx, log, out)
		}
	}
	if err != nil || sawGap || req.From.HeadHash != 0 {
		return err
	}
	return d.reportLosses(ctx, log, req.Selection, out)
}

// isOneAnswer reports whether the read is like a command's: it has an end, and no later read resumes from it.
func (d *dirReader) isOneAnswer() bool {
	return d.cfg.Durable == "" && !d.cfg.Follow && !d.cfg.UntilEnd
}

// fileCaveats returns the gaps that a loop begins with. One answer gets none for a file of another period or job.
func (d *dirReader) fileCaveats(ctx context.Context, log *reader.Log) []string {
	if !d.isOneAnswer() {
		return log.FileCaveats()
	}
	var req reader.Request
	req.Job = d.cfg.Job
	req.JobApps = d.cfg.Filter.Apps
	req.Filter.Since = d.cfg.Since
	return log.FileCaveatsOn(ctx, req)
}

// finishRead reports what shows only at the end of the log.
func (d *dirReader) finishRead(ctx context.Context, log *reader.Log, out deliverFunc) error {
	if err := d.warnAboutFilter(ctx, log); err != nil {
		return err
	}
	for _, caveat := range log.BufferCaveats() {
		if err := out.reportOnce(d.reportedNotices, caveat); err != nil {
			return err
		}
	}
	return log.Err()
}

// reportLosses yields a gap for each loss that would fail a command's answer. It is for a read that has met no gap: a vanished
// worker, for one, leaves no hole in its run's seqs.
func (d *dirReader) reportLosses(ctx context.Context, log *reader.Log, selection reader.Selection, out deliverFunc) error {
	selection.Filter = d.cfg.filter()
	selection.Filter.Since = d.cfg.Since
	for _, note := range log.LossNotes(ctx, reader.Request{Selection: selection}) {
		if err := out.reportOnce(d.reportedNotices, note); err != nil {
			return err
		}
	}
	return log.Err()
}

// reportDeletedStart yields a gap if Config.Since or the selected job begins in files that retention has deleted. No hole in a
// run's seqs shows that, since such a read may begin anywhere in a run.
func (d *dirReader) reportDeletedStart(ctx context.Context, log *reader.Log, selection reader.Selection, out deliverFunc) error {
	selection.Filter.Since = d.cfg.Since
	return out.reportOnce(d.reportedNotices, log.RetentionNote(ctx, reader.Request{Selection: selection}))
}

// warnAboutFilter warns, as the commands do, of values that a condition could not compare and of names that no record has.
func (d *dirReader) warnAboutFilter(ctx context.Context, log *reader.Log) (err error) {
	notes := filter.Warnings(d.matcher)
	if d.hints != nil {
		var hints []string
		hints, err = log.ResolveHints(ctx, d.hints)
		notes = append(notes, hints...)
		d.hints = nil
	}
	for _, note := range notes {
		d.cfg.Diagnostics.Warn("check the filter", "hint", note)
	}
	d.matcher = newMatcher(d.cfg) // resets the counts for the next loop
	return err
}

func openLog(paths []string) (*reader.Log, error) {
	if len(paths) > 1 || remote.IsURL(paths[0]) {
		return reader.Open(paths...)
	}
	source, err := reader.Locate(paths[0]) // also without a log, it names the checkpoint's directory
	if errors.Is(err, reader.ErrNoLog) {   // its advice is for a command
		text := strings.NewReplacer("; --dir names", "; Config.Dir names", `"--dir ."`, `Config.Dir = "."`).Replace(err.Error())
		err = fmt.Errorf("%s%.0w", text, err)
	}
	return source.AsLog(), err
}

// awaitLog opens the log. A consumer that follows may have started before the master.
func (d *dirReader) awaitLog(ctx context.Context) (*reader.Log, error) {
	for {
		log, err := d.openWithRetry(ctx)
		if !d.cfg.waitsForLog() || !errors.Is(err, reader.ErrNoLog) {
			return log, err
		}
		if waiting := "waiting for the log"; !d.reportedNotices[waiting] {
			d.reportedNotices[waiting] = true
			var names []string
			for _, path := range d.cfg.paths() {
				names = append(names, remote.Name(path))
			}
			d.cfg.Diagnostics.Warn(waiting, "dir", strings.Join(names, ", "))
		}
		if !backoff.Wait(ctx, 100*time.Millisecond) {
			return nil, ctx.Err()
		}
	}
}

// openWithRetry lets a follower's loop begin while its page is unavailable.
func (d *dirReader) openWithRetry(ctx context.Context) (*reader.Log, error) {
	for {
		log, err := openLog(d.paths)
		delay, ok := d.retry.Next()
		if !remote.IsInterruption(err) || !ok {
			d.retry.Reset()
			return log, err
		}
		if d.retry.Failures == 1 {
			d.cfg.Diagnostics.WarnContext(problem.AsNote(ctx), d.retry.Note(err))
		}
		if !backoff.Wait(ctx, delay) {
			return nil, ctx.Err()
		}
	}
}

// reportOnce yields a note as a gap, unless it is empty or was already reported.
func (f deliverFunc) reportOnce(reported map[string]bool, note string) error {
	if note == "" || reported[note] {
		return nil
	}
	reported[note] = true
	return f(record.Record{}, &Gap{Err: errors.New(note)})
}

func (d *dirReader) handleResult(ctx context.Context, f reader.Result, out deliverFunc) (err error) {
	if f.Informational { // nothing is missing
		d.cfg.Diagnostics.Warn("check the filter", "hint", f.Notice)
		return nil
	} else if f.Notice != "" {
		d.checkpoint.markGap()
		d.onward.MarkGap()
		return out.reportOnce(d.noticesSinceRecord, f.Notice)
	}
	clear(d.noticesSinceRecord)
	if !d.trailerScanner.Scan(f.Line) {
		d.trailerScanner = jsonline.TrailerScanner{}
	}
	if d.onward != nil {
		if included, err := d.onward.Includes(ctx, &d.trailerScanner.Trailer); err != nil {
			return err
		} else if !included {
			return d.checkpoint.advance(checkpointStep{to: f.Cursor}) // its run stays unread
		}
	}
	run := d.current.run
	seq := d.trailerScanner.Seq
	setString(&run, d.trailerScanner.Run)
	last, broken := d.checkpoint.lastSeq(run, seq)
	if seq > last+1 && d.logIsUnfiltered && d.cfg.Filter.MatchIdentity(string(d.trailerScanner.App), string(d.trailerScanner.Worker)) {
		err := out(record.Record{}, d.gap(last+1, seq-1, broken))
		pastGap := checkpointStep{to: d.checkpoint.Cursor, run: run, seq: seq - 1}
		if err := errors.Join(err, d.checkpoint.advance(pastGap)); err != nil {
			return err
		}
	}
	d.current = checkpointStep{to: f.Cursor, run: run, seq: max(last, seq), pending: true}
	unordered := seq == 0 || f.IsExported(&d.trailerScanner.Trailer)
	isNew := seq > last || unordered || d.isMerge // a merge has removed the duplicates
	isWanted := isNew && !f.FailsPrefilter && d.matcher.Match(f.Line)
	if isWanted && !d.feedback.Skips(f.Line) {
		line := make([]byte, len(f.Line)) // the loop may keep it; bytes.Clone is slower
		copy(line, f.Line)
		rec, parseErr := d.parser.parsePicked(line)
		if parseErr != nil {
			parseErr = &Gap{Err: parseErr}
		}
		d.hints = nil
		d.feedback.check(ctx, line)
		err = out(rec, parseErr)
		if errors.Is(err, errStopped) && parseErr == nil {
			return err // the program may have failed on this record: it is handled once the next loop begins
		}
	}
	return errors.Join(err, d.markLineHandled())
}

// gap describes seqs that the current run lacks. broken: a file was deleted or damaged since its last record.
func (d *dirReader) gap(first, last uint64, broken bool) *Gap {
	id := record.Identity{App: string(d.trailerScanner.App), Worker: string(d.trailerScanner.Worker), Run: string(d.trailerScanner.Run)}
	g := &Gap{Identity: id, First: first, Last: last}
	if n := last - first + 1; broken {
		g.Missed = n
	} else {
		g.Dropped = n
		g.Err = fmt.Errorf("%s of %s/%s (run %s, seq %d to %d) %s publisher, lost, or sent to another collector",
			english.Count(n, "record", "records"), id.App, id.Worker, id.Run, first, last,
			english.Plural(n, "is not in this log: dropped by its", "are not in this log: dropped by their"))
	}
	return g
}
