package reader

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/timeindex"
	"github.com/logbraid/logbraid/pkg/record"
)

// A job normally begins at the collector's start record. But a file with a filter may not receive that record, and the start
// record of a job that joins a running master may arrive late. Such jobs begin where their notes indicate; see job_notes.go.

// A mark is where a job begins, or where one takes over a shared directory; see job_scope.go.
type mark struct {
	id      string // the collector's run, or the job that it names
	kind    markKind
	started time.Time
	at      position
	late    bool // the job has no note, and its records may precede the mark
	deleted bool // its start record was deleted; it is known from layout.StartsFile or from its run IDs
}

type markKind int

const (
	started  markKind = iota // a job has started a collector
	joined                   // a job has begun to use another's collector
	tookOver                 // a job that had joined has started a collector
)

func isCollector(m mark) bool { return m.kind != joined }

// collectorMark returns the mark for a collector's start.
func collectorMark(run string, when time.Time, at position) mark {
	if job := wire.JobOf(run); job != "" {
		return mark{id: job, kind: tookOver, started: when, at: at}
	}
	return mark{id: run, kind: started, started: when, at: at}
}

// A markFinder finds the marks in the zones of one source.
type markFinder struct {
	source     Source
	filtered   bool
	notes      []jobNote // one for each ID
	byAnchor   map[anchor][]int
	index      *index
	found      map[string]bool     // has a key for each note's ID; true once the note's anchor is found
	ends       map[string]position // the end of the last zone of each job that a run ID names
	begins     map[string]mark     // the zone and time of each job's first record; "" stands for the run IDs that name none
	lifecycles lifecycles
	firstEnd   record.Record // the oldest end record that a collector wrote for its own job
}

func (s Source) newMarkFinder() *markFinder {
	f := &markFinder{
		source: s, filtered: s.Handler.Filter != "", lifecycles: lifecycles{},
		byAnchor: map[anchor][]int{}, found: map[string]bool{}, ends: map[string]position{}, begins: map[string]mark{},
	}
	for _, n := range layout.ReadEntries[jobNote](s.Dir, layout.JobsFile) {
		if !n.isFor(s) || f.noted(n.ID) {
			continue
		}
		f.byAnchor[n.anchor()] = append(f.byAnchor[n.anchor()], len(f.notes))
		f.notes, f.found[n.ID] = append(f.notes, n), false
		if n.Command != "" {
			f.lifecycles[n.ID] = lifecycle{startInfo: n.startInfo, noted: true}
		}
	}
	f.index = s.newIndex(f.notes)
	return f
}

func (f *markFinder) noted(id string) bool {
	_, ok := f.found[id]
	return ok
}

// see applies a lifecycle record. It returns the mark of the job that the record starts, unless that job has a note.
func (f *markFinder) see(r record.Record, at position) (marks []mark) {
	f.lifecycles.add(r)
	switch job, oldest := wire.JobOf(r.Run), f.firstEnd.Run == "" || r.Time.Before(f.firstEnd.Time); {
	case r.Msg == wire.MsgJobEnded && job == "" && oldest:
		f.firstEnd = r
	case r.Msg == wire.MsgCollectorStarted && !f.noted(r.Run):
		return []mark{collectorMark(r.Run, r.Time, at)}
	case r.Msg == wire.MsgJobStarted && !f.noted(job):
		_, late := r.Get("command") // older versions omit the command, and wait for this record before starting the job
		return []mark{{id: job, kind: joined, started: r.Time, at: at, late: late}}
	}
	return nil
}

// notedAfter returns the marks of the noted jobs that begin right after a zone. There are several if some wrote nothing to
// this log.
func (f *markFinder) notedAfter(z *timeindex.Summary, at position) (marks []mark) {
	if z.LastRun == "" {
		return nil
	}
	for _, i := range f.byAnchor[anchor{z.LastRun, z.LastSeq}] {
		if n := f.notes[i]; !f.found[n.ID] {
			marks, f.found[n.ID] = append(marks, n.mark(at)), true
		}
	}
	return marks
}

// earlierJob is the ID of the records whose run IDs name no job, if their collector is known neither from the files nor
// from a note.
const earlierJob = "earlier"

// cover notes which jobs have records in a zone. An end record alone does not make a job an orphan. early is false if a
// collector's mark is known to precede the zone, which then has no orphans.
func (f *markFinder) cover(z *timeindex.Summary, begin, end position, early bool) {
	mayBegin := early && !strings.Contains(z.Line, `"msg":"`+wire.MsgJobEnded)
	for _, share := range z.Shares {
		if share.Job != "" && !end.before(f.ends[share.Job]) {
			f.ends[share.Job] = end
		}
		if known, ok := f.begins[share.Job]; mayBegin && (!ok || begin.before(known.at)) {
			f.begins[share.Job] = mark{id: share.Job, at: begin, started: timeOf(share.First)}
		}
	}
}

// complete returns found plus the marks of the jobs that begin before the first record, or whose notes have lost their
// anchors. Call it after all zones have been seen.
func (f *markFinder) complete(found []mark) []mark {
	// Orphans are the jobs without a note that have records before the first collector's mark.
	next := slices.IndexFunc(found, isCollector)
	orphans := slices.SortedFunc(maps.Values(f.begins), func(a, b mark) int { return cmp.Or(a.started.Compare(b.started), cmp.Compare(a.id, b.id)) })
	orphans = slices.DeleteFunc(orphans, func(m mark) bool { return f.noted(m.id) || next >= 0 && !m.at.before(found[next].at) })
	old := slices.IndexFunc(f.notes, func(n jobNote) bool {
		return f.found[n.ID] || len(found) > 0 && n.Started.After(found[0].started)
	})
	if old < 0 {
		old = len(f.notes)
	}
	before := slices.Clone(f.notes[:old])
	if n, ok := f.deletedStart(found, len(orphans) > 0); ok {
		before = append(before, n)
		slices.SortStableFunc(before, func(a, b jobNote) int { return a.Started.Compare(b.Started) })
	}
	marks := f.oldest(before, len(orphans) > 0)
	var unknown []mark
	for _, orphan := range orphans {
		starts := func(m mark) bool { return m.id == orphan.id && m.kind != tookOver }
		if orphan.id == "" && !slices.ContainsFunc(marks, isCollector) {
			unknown = slices.Insert(unknown, 0, mark{id: earlierJob, deleted: true})
		} else if orphan.id != "" && !slices.ContainsFunc(marks, starts) && !slices.ContainsFunc(found, starts) {
			unknown = append(unknown, mark{id: orphan.id, kind: joined, deleted: true})
		}
	}
	marks = append(unknown, marks...)
	// If a later note's anchor is missing, it was lost in a power cut. Place its job by start time.
	for _, n := range f.notes[old:] {
		if f.found[n.ID] || !n.Joined {
			continue
		}
		for len(found) > 0 && !found[0].started.After(n.Started) {
			marks, found = append(marks, found[0]), found[1:]
		}
		var at position
		if len(marks) > 0 {
			at = marks[len(marks)-1].at
		}
		marks = append(marks, n.mark(at))
	}
	return append(marks, found...)
}

// oldest returns the marks of the noted jobs that begin before the first record, given the notes that precede the first mark. It
// omits the many jobs whose records retention has deleted entirely.
func (f *markFinder) oldest(notes []jobNote, orphans bool) (marks []mark) {
	var last, lastLeader anchor
	leader := ""
	for _, n := range notes {
		last = n.anchor()
		if !n.Joined {
			lastLeader, leader = last, wire.JobOfOwnRecord(n.ID)
		}
	}
	state := sync.OnceValue(f.source.evidence)
	for _, n := range notes {
		_, keep := f.ends[n.ID] // it has records
		if !n.Joined {
			keep = keep || n.anchor() == lastLeader
		} else {
			mayHaveNone := f.filtered || n.Run == "" && !orphans
			newest := n.anchor() == last && mayHaveNone
			keep = keep || newest || n.ID == leader
			if !keep {
				_, keep = state().standbys[n.ID] // it is running, or its death is not logged yet
			}
		}
		if keep {
			marks = append(marks, n.mark(position{}))
		}
	}
	return marks
}

// settled reports whether the newest marks suffice for the job at jobs[i]. They do if neither a record of that job nor the
// mark of a later job can be further back in the log.
func (f *markFinder) settled(jobs []mark, i int) bool {
	if i < 0 || jobs[i].late {
		return false
	}
	for _, n := range slices.Backward(f.notes) {
		if !n.Started.After(jobs[i].started) {
			break
		}
		if n.Joined && !f.found[n.ID] {
			return false
		}
	}
	return true
}

// marksBack returns the newest marks, oldest first. It reads backwards until enough returns true or the log is exhausted.
func (f *markFinder) marksBack(ctx context.Context, all []part, enough func([]mark) bool) ([]mark, error) {
	var marks []mark
	for i, p := range slices.Backward(all) {
		done, err := f.index.backwards(ctx, p, func(zones []*timeindex.Summary) bool {
			var piece []mark
			for _, z := range zones {
				begin, end := position{i, z.From}, position{i, z.To}
				if r, ok := outcome.Lifecycle(jsonline.Bytes(z.Line)); ok {
					piece = append(piece, f.see(r, begin)...)
				}
				piece = append(piece, f.notedAfter(z, end)...)
				f.cover(z, begin, end, true)
			}
			marks = slices.Insert(marks, 0, piece...)
			return len(piece) > 0 && enough(marks)
		})
		if err != nil || done {
			return marks, err
		}
	}
	marks = f.complete(marks)
	if len(marks)+len(f.notes) == 0 { // an empty log
		return []mark{{id: earlierJob, deleted: true}}, nil
	}
	return marks, nil
}

// Retention can delete the start record of a long-running job. So each collector also notes its start in layout.StartsFile,
// which is read only for the records that precede the oldest start in the files. It is separate from layout.JobsFile, where the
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
	outputs, _ := layout.ReadHandlers(dir)
	for _, o := range outputs {
		if hasJobs(o) && o.Filter == "" {
			n.Log = o.Path
			err = errors.Join(err, layout.AppendEntry(dir, layout.StartsFile, n))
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
	for _, each := range layout.ReadEntries[jobNote](f.source.Dir, layout.StartsFile) {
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
	job := wire.JobOfOwnRecord(n.ID)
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
