package reader

import (
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// Retention can delete the start record of a long-running job. So each collector also notes its start in layout.Starts,
// which is read only for the records that precede the oldest start in the files. It is separate from layout.Jobs, where the
// notes of jobs that join a service would evict the service's note.

// NoteStart saves the ID and the start fields of a collector's job. Call it once the start record is written.
func NoteStart(dir, run string, fields []slog.Attr) error {
	return noteInStarts(dir, newJobNote(run, fields))
}

// NoteEnd notes that a collector's job is ending. Call it before writing the end record. Once retention has deleted that
// record too, the job is no longer listed.
func NoteEnd(dir, run string) error {
	n := newJobNote(run, nil)
	n.Ended = true
	return noteInStarts(dir, n)
}

func noteInStarts(dir string, n jobNote) (err error) {
	outputs, _ := layout.ReadOutputs(dir)
	for _, o := range outputs {
		if hasJobs(o) && o.Filter == "" {
			n.Log = o.Path
			err = errors.Join(err, layout.AppendNote(dir, layout.Starts, n))
		}
	}
	return err
}

// deletedStart returns the note of the collector that ran before the first collector in found, if the files still have
// records from its time. orphans reports whether there are any; see complete.
func (f *markFinder) deletedStart(found []mark, orphans bool) (n jobNote, ok bool) {
	var next time.Time // zero if no collector has started since
	if i := slices.IndexFunc(found, isCollector); i >= 0 {
		next = found[i].started
	}
	sharedWith := func(other jobNote) bool {
		_, hasRecords := f.ends[other.ID]
		return hasRecords && other.Started.Before(next) && other.Started.After(n.Started)
	}
	if !orphans && !next.IsZero() && !slices.ContainsFunc(f.notes, sharedWith) {
		return n, false // the usual case, which reads no file
	}
	ended := false
	for _, each := range layout.ReadNotes[jobNote](f.source.Dir, layout.Starts) {
		switch {
		case !each.isFor(f.source):
		case each.Ended:
			ended = ended || each.ID == n.ID
		case next.IsZero() || each.Started.Before(next):
			n, ended = each, false
		}
	}
	endsFirst := next.IsZero() || f.firstEnd.Time.Before(next)
	if n.ID == "" && endsFirst && !f.noted(f.firstEnd.Run) { // there is no note, but its end record names it
		n.ID = f.firstEnd.Run
	}
	job := wire.JobOfOwn(n.ID)
	l := f.lifecycles[job]
	switch {
	case n.ID == "", ended && l.end.Status == "":
		return n, false
	case job == n.ID: // not a takeover, so this note describes the job's start
		l.startInfo = n.startInfo
	}
	l.noted = false // it has not ended, or its end record is in the files
	f.lifecycles[job] = l
	n.Run = n.ID // a unique anchor, by which jobNote.mark recognizes a deleted start
	return n, orphans || next.IsZero() || slices.ContainsFunc(f.notes, sharedWith)
}
