package reader

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"path/filepath"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/store/layout"
)

const jobNoteVersion = 1

// A jobNote is one line of layout.JobsFile or layout.StartsFile. In layout.JobsFile it names the record after which a job begins, its
// anchor. It therefore stays valid when the files are renamed or rewritten.
type jobNote struct {
	Version int       `json:"version"`
	ID      string    `json:"id"`
	Started time.Time `json:"started"`
	Log     string    `json:"log"`
	Run     string    `json:"after_run,omitempty"` // empty if the log was empty
	Seq     uint64    `json:"after_seq,omitempty"`
	Joined  bool      `json:"joined,omitempty"`
	Ended   bool      `json:"ended,omitempty"` // see NoteEnd
	startInfo
}

// newJobNote returns a note for a job, given the fields of its start record.
func newJobNote(id string, fields []slog.Attr) jobNote {
	return jobNote{Version: jobNoteVersion, ID: id, Started: time.Now().UTC(), startInfo: startInfoOf(func(key string) (string, bool) {
		i := slices.IndexFunc(fields, func(a slog.Attr) bool { return a.Key == key })
		if i < 0 {
			return "", false
		}
		return fields[i].Value.String(), true
	})}
}

func (n jobNote) isFor(s Source) bool { return n.Version == jobNoteVersion && n.Log == s.Name }

// hasJobs reports whether job notes are written for an output.
func hasJobs(o layout.FileHandler) bool {
	return o.JSON && !o.Former && !layout.Placeholder.MatchString(o.Path)
}

// An anchor identifies the record that a note names.
type anchor struct {
	run string
	seq uint64
}

func (n jobNote) anchor() anchor { return anchor{n.Run, n.Seq} }

func (n jobNote) mark(at position) mark {
	if n.Joined {
		return mark{id: n.ID, kind: joined, started: n.Started, at: at}
	}
	m := collectorMark(n.ID, n.Started, at)
	m.deleted = n.Run == n.ID // see deletedStart
	return m
}

// NoteJob marks the start of a job in the JSON logs that have a filter. The collector calls it with its own run, after
// [layout.WriteHandlers] and before it writes.
func NoteJob(ctx context.Context, dir, id string, fields ...slog.Attr) error {
	return noteJob(ctx, dir, newJobNote(id, fields))
}

// NoteSharedJob marks the start of a job that joins a running master, in every JSON log. Call it before the job logs anything.
// It needs neither the directory's lock nor a reply from its holder.
func NoteSharedJob(ctx context.Context, dir, id string, fields ...slog.Attr) error {
	note := newJobNote(id, fields)
	note.Joined = true
	return noteJob(ctx, dir, note)
}

func noteJob(ctx context.Context, dir string, note jobNote) (err error) {
	outputs, known := layout.ReadHandlers(dir)
	if !known { // the directory's first master is still starting
		outputs = []layout.FileHandler{{Path: layout.DefaultLog, JSON: true}}
	}
	for _, o := range outputs {
		if hasJobs(o) && (note.Joined || o.Filter != "") {
			note.Log = o.Path
			err = errors.Join(err, note.write(ctx, dir))
		}
	}
	if err != nil {
		return fmt.Errorf("note the start of the job: %w", err)
	}
	return nil
}

// write anchors the note at the last committed record, and appends it to layout.JobsFile. An uncommitted record would not do:
// crash recovery may truncate it and write it again after the job's own records.
func (n jobNote) write(ctx context.Context, dir string) error {
	s := Source{Log: layout.Log{Path: filepath.Join(dir, n.Log), Name: n.Log}, Dir: dir}
	all, done, err := openParts(s.Path)
	if err != nil {
		return err
	}
	defer done()
	committed := wholeOf(all)
	if len(all) > 0 {
		if end := s.committed(all[len(all)-1]); end != math.MaxInt64 {
			committed.to.offset = end
		}
	}
	err = committed.backwards(ctx, func(line []byte, _, _ position) {
		if tail, ok := jsonline.ScanTail(line); ok && len(tail.Run) > 0 {
			n.Run, n.Seq = string(tail.Run), tail.Seq
		}
	}, func(position) bool { return n.Run != "" })
	if err != nil {
		return err
	}
	return layout.AppendEntry(dir, layout.JobsFile, n)
}

// NotedCommand returns the command and label of a recent job from the state directory, without reading the log. An empty job
// means the one that holds the directory, provided that its app is app. Both results are empty for an unknown job.
func NotedCommand(dir, job, app string) (command, label string) {
	var leader jobNote
	for _, file := range []string{layout.StartsFile, layout.JobsFile} {
		for _, n := range layout.ReadEntries[jobNote](dir, file) {
			switch {
			case n.Command == "":
			case n.ID == job:
				return n.Command, n.Label
			case !n.Joined && !n.Started.Before(leader.Started):
				leader = n
			}
		}
	}
	if job != "" || leader.App != app {
		return "", ""
	}
	return leader.Command, leader.Label
}
