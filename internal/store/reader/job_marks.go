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
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// A job begins with the collector's start record. A file with a filter may not get that, so the collector notes which record
// was its last at the start. Both kinds of mark hold however the files are renamed or rewritten.

// A mark is where a job begins.
type mark struct {
	id      string // the collector's run
	started time.Time
	at      position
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
}

// NoteJob marks the start of a job in the JSON logs that have a filter. The collector calls it with its own run, after
// [layout.WriteOutputs] and before it writes.
func NoteJob(ctx context.Context, dir, id string) (err error) {
	outputs, _ := layout.ReadOutputs(dir)
	for _, o := range outputs {
		if o.JSON && o.Filter != "" && !o.Former && !layout.Placeholder.MatchString(o.Path) {
			note := jobNote{Version: jobNoteVersion, ID: id, Started: time.Now().UTC(), Log: o.Path}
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
	found map[string]bool // by the id of each note
}

func (s Source) newMarkFinder() *markFinder {
	f := &markFinder{bySeq: map[uint64][]jobNote{}, found: map[string]bool{}}
	for _, n := range layout.ReadNotes[jobNote](s.Dir, layout.Jobs) {
		if n.Version == jobNoteVersion && n.Log == s.Name {
			f.notes, f.bySeq[n.Seq], f.found[n.ID] = append(f.notes, n), append(f.bySeq[n.Seq], n), false
		}
	}
	return f
}

// startedBy returns the job of which a line is the start record, unless a note marks that job.
func (f *markFinder) startedBy(line []byte, at position) (marks []mark) {
	const started = `","level":"info","logger":"logbraid","msg":"logbraid collector started"`
	if !bytes.HasPrefix(line[len(jsonline.HeadOpen)+jsonline.TimeLen:], []byte(started)) {
		return nil
	}
	r, err := record.Parse(line)
	if _, noted := f.found[r.Run]; err != nil || r.Foreign || noted {
		return nil
	}
	return []mark{{r.Run, r.Time, at}}
}

// notedAfter returns the jobs that begin behind a line. There are several if some wrote nothing to this log.
func (f *markFinder) notedAfter(line []byte, at position) (marks []mark) {
	if len(f.notes) == 0 {
		return nil
	}
	seq, _, _ := jsonline.ScanSeq(line)
	for _, n := range f.bySeq[seq] {
		if tail, ok := jsonline.ScanTail(line); ok && string(tail.Run) == n.Run {
			marks, f.found[n.ID] = append(marks, mark{n.ID, n.Started, at}), true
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
		marks = append(marks, mark{id: n.ID, started: n.Started})
	}
	if marks == nil && orphans {
		return []mark{{id: earlierJob}}
	}
	return marks
}

// marksBack returns the newest marks, oldest first. It reads backwards until enough is content, or has them all.
func (s Source) marksBack(ctx context.Context, all []part, enough func([]mark) bool) ([]mark, error) {
	f, whole := s.newMarkFinder(), wholeOf(all)
	var marks, piece []mark
	firstRecord := whole.to
	err := whole.backwards(ctx, func(line []byte, begin, end position) {
		piece = append(append(piece, f.startedBy(line, begin)...), f.notedAfter(line, end)...)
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
