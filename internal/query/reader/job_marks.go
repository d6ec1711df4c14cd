package reader

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// A job begins with the collector's start record. A file with a filter may not get that, so the collector notes which record
// was its last at the start. Both kinds of mark hold however the files are renamed or rewritten.

// A mark is where a job begins, or where one takes over a shared directory; see job_scope.go.
type mark struct {
	id      string // the collector's run, or the job that it names
	kind    markKind
	started time.Time
	at      position
}

type markKind int

const (
	started  markKind = iota // a job has started a collector
	joined                   // a job has begun to use another's collector
	tookOver                 // a job that had joined has started a collector
)

// collectorMark is the mark of a collector's start.
func collectorMark(run string, when time.Time, at position) mark {
	if job := wire.JobOf(run); job != "" {
		return mark{job, tookOver, when, at}
	}
	return mark{run, started, when, at}
}

const jobNoteVersion = 1

// A jobNote is one line of layout.Jobs.
type jobNote struct {
	Version int       `json:"version"`
	ID      string    `json:"id"`
	Started time.Time `json:"started"`
	Log     string    `json:"log"`
	Run     string    `json:"after_run,omitempty"` // none: the log was empty
	Seq     uint64    `json:"after_seq,omitempty"`
	Joined  bool      `json:"joined,omitempty"`
}

func (n jobNote) mark(at position) mark {
	if n.Joined {
		return mark{n.ID, joined, n.Started, at}
	}
	return collectorMark(n.ID, n.Started, at)
}

// NoteJob marks the start of a job in the JSON logs that have a filter. The collector calls it with its own run, after
// [layout.WriteOutputs] and before it writes.
func NoteJob(ctx context.Context, dir, id string) error { return noteJob(ctx, dir, id, false) }

// NoteSharedJob is NoteJob for a job that joins a running master.
func NoteSharedJob(ctx context.Context, dir, id string) error { return noteJob(ctx, dir, id, true) }

func noteJob(ctx context.Context, dir, id string, joined bool) (err error) {
	outputs, _ := layout.ReadOutputs(dir)
	for _, o := range outputs {
		if o.JSON && o.Filter != "" && !o.Former && !layout.Placeholder.MatchString(o.Path) {
			note := jobNote{Version: jobNoteVersion, ID: id, Started: time.Now().UTC(), Log: o.Path, Joined: joined}
			err = errors.Join(err, note.write(ctx, dir))
		}
	}
	if err != nil {
		return fmt.Errorf("note the start of the job: %w", err)
	}
	return nil
}

func (n jobNote) write(ctx context.Context, dir string) error {
	all, done, err := openParts(filepath.Join(dir, n.Log))
	if err != nil {
		return err
	}
	defer done()
	err = wholeOf(all).backwards(ctx, func(line []byte, _, _ position) {
		if tail, ok := jsonline.ScanTail(line); ok {
			n.Run, n.Seq = string(tail.Run), tail.Seq
		}
	}, func(position) bool { return n.Run != "" })
	if err != nil {
		return err
	}
	return layout.AppendNote(dir, layout.Jobs, n)
}

// A markFinder is shown the records of one source.
type markFinder struct {
	notes []jobNote
	bySeq map[uint64][]jobNote
	found map[string]bool     // by the id of each note
	ends  map[string]position // behind the last record of each job that run IDs name; of marksBack
}

func (s Source) newMarkFinder() *markFinder {
	f := &markFinder{bySeq: map[uint64][]jobNote{}, found: map[string]bool{}, ends: map[string]position{}}
	for _, n := range layout.ReadNotes[jobNote](s.Dir, layout.Jobs) {
		if n.Version == jobNoteVersion && n.Log == s.Name {
			f.notes, f.bySeq[n.Seq], f.found[n.ID] = append(f.notes, n), append(f.bySeq[n.Seq], n), false
		}
	}
	return f
}

// startedBy returns the job of which a line is the start record, unless a note marks that job. A command that prints another
// log has records with the same text.
func (f *markFinder) startedBy(line []byte, at position) (marks []mark) {
	const own = `","level":"info","logger":"logbraid","msg":"logbraid `
	if !bytes.HasPrefix(line[len(jsonline.HeadOpen)+jsonline.TimeLen:], []byte(own)) {
		return nil
	}
	r, err := record.Parse(line)
	if err != nil || r.Foreign || r.App != layout.OwnApp {
		return nil
	}
	job := wire.JobOf(r.Run)
	_, runNoted := f.found[r.Run]
	_, jobNoted := f.found[job]
	switch {
	case r.Msg == "logbraid collector started" && r.Worker == layout.OwnWorker && !runNoted:
		return []mark{collectorMark(r.Run, r.Time, at)}
	case r.Msg == wire.MsgJobStarted && r.Worker == "master" && job != "" && !jobNoted:
		return []mark{{job, joined, r.Time, at}}
	}
	return nil
}

// notedAfter returns the jobs that begin behind a line. There are several if some wrote nothing to this log.
func (f *markFinder) notedAfter(line []byte, at position) (marks []mark) {
	if len(f.notes) == 0 {
		return nil
	}
	seq, _, _ := jsonline.ScanSeq(line)
	for _, n := range f.bySeq[seq] {
		if tail, ok := jsonline.ScanTail(line); ok && string(tail.Run) == n.Run {
			marks, f.found[n.ID] = append(marks, n.mark(at)), true
		}
	}
	return marks
}

// earlierJob is the ID of records whose job's start is not in the files.
const earlierJob = "earlier"

// oldest returns the jobs that begin before the first record, once all records were shown. next is the first mark among them,
// and orphans says whether records stand before that.
func (f *markFinder) oldest(next mark, orphans bool) (marks []mark) {
	for i, n := range f.notes {
		if f.found[n.ID] || next.id != "" && n.Started.After(next.started) {
			break
		}
		if i > 0 && (n.Run != f.notes[i-1].Run || n.Seq != f.notes[i-1].Seq) {
			marks = nil // their records were deleted
		}
		marks = append(marks, n.mark(position{}))
	}
	if marks == nil && orphans {
		return []mark{{id: earlierJob}}
	}
	return marks
}

// marksBack returns the newest marks, oldest first. It reads backwards until enough is content, or has them all.
func (f *markFinder) marksBack(ctx context.Context, all []part, enough func([]mark) bool) ([]mark, error) {
	whole := wholeOf(all)
	var marks, piece []mark
	firstRecord := whole.to
	err := whole.backwards(ctx, func(line []byte, begin, end position) {
		piece = append(append(piece, f.startedBy(line, begin)...), f.notedAfter(line, end)...)
		f.noteEnd(line, end)
		if begin.before(firstRecord) {
			firstRecord = begin
		}
	}, func(position) bool {
		marks, piece = slices.Concat(piece, marks), nil
		return enough(marks)
	})
	if err != nil || enough(marks) {
		return marks, err
	}
	if len(marks) == 0 {
		return f.oldest(mark{}, true), nil
	}
	return slices.Concat(f.oldest(marks[0], firstRecord.before(marks[0].at)), marks), nil
}
