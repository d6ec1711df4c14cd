package directory

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/logfile"
	"github.com/logbraid/logbraid/internal/store/layout"
)

const jobEntryVersion = 1

// A jobEntry is one line of layout.JobsFile or layout.JobStartsFile. In layout.JobsFile it names the record after which a job
// begins, its anchor. It therefore stays valid when the files are renamed or rewritten.
type jobEntry struct {
	Version  int       `json:"version"`
	ID       string    `json:"id"`
	Started  time.Time `json:"started"`
	Log      string    `json:"log"`
	AfterRun string    `json:"after_run,omitempty"` // empty if the log was empty
	AfterSeq uint64    `json:"after_seq,omitempty"`
	Joined   bool      `json:"joined,omitempty"`
	Ended    bool      `json:"ended,omitempty"` // see SaveJobEnd
	startInfo
}

// newJobEntry returns an entry for a job, given the fields of its start record.
func newJobEntry(id string, fields []slog.Attr) jobEntry {
	e := jobEntry{Version: jobEntryVersion, ID: id, Started: time.Now().UTC()}
	for _, a := range fields {
		if field := e.field(a.Key); field != nil {
			*field = a.Value.String()
		}
	}
	return e
}

func (e jobEntry) isFor(s Source) bool { return e.Version == jobEntryVersion && e.Log == s.Name }

// getsJobEntries reports whether job entries are written for a handler.
func getsJobEntries(o layout.FileHandler) bool {
	return o.JSON && !o.Former && !layout.PlaceholderPattern.MatchString(o.Path)
}

// An anchor identifies the record that an entry names.
type anchor struct {
	run string
	seq uint64
}

func (e jobEntry) anchor() anchor { return anchor{e.AfterRun, e.AfterSeq} }

func (e jobEntry) boundary(at position) jobBoundary {
	if e.Joined {
		return jobBoundary{id: e.ID, kind: kindJoined, started: e.Started, at: at}
	}
	b := collectorBoundary(e.ID, e.Started, at)
	b.startDeleted = e.AfterRun == e.ID // see recoverDeletedStart
	return b
}

// SaveJobBoundary marks the start of a job in the JSON logs that have a filter. The collector calls it with its own run, after
// [layout.WriteHandlers] and before it writes.
func SaveJobBoundary(ctx context.Context, dir, id string, fields ...slog.Attr) error {
	return appendToJobsFile(ctx, dir, newJobEntry(id, fields))
}

// SaveJoinedJob marks the start of a job that joins a running master, in every JSON log. Call it before the job logs anything.
// It needs neither the directory's lock nor a reply from its holder.
func SaveJoinedJob(ctx context.Context, dir, id string, fields ...slog.Attr) error {
	entry := newJobEntry(id, fields)
	entry.Joined = true
	return appendToJobsFile(ctx, dir, entry)
}

func appendToJobsFile(ctx context.Context, dir string, entry jobEntry) (err error) {
	outputs, known := layout.ReadHandlers(dir)
	if !known { // the directory's first master is still starting
		outputs = []layout.FileHandler{{Path: layout.DefaultLog, JSON: true}}
	}
	for _, o := range outputs {
		if getsJobEntries(o) && (entry.Joined || o.Filter != "") {
			entry.Log = o.Path
			err = errors.Join(err, entry.anchorAndAppend(ctx, dir))
		}
	}
	if err != nil {
		return fmt.Errorf("note the start of the job: %w", err)
	}
	return nil
}

// anchorAndAppend anchors the entry at the last committed record, and appends it to layout.JobsFile. An uncommitted record would not do:
// crash recovery may truncate it and write it again after the job's own records.
func (e jobEntry) anchorAndAppend(ctx context.Context, dir string) error {
	s := Source{Path: filepath.Join(dir, e.Log), Name: e.Log, Dir: dir}
	all, done, err := logfile.List(s.Path)
	if err != nil {
		return err
	}
	defer done()
	committed := fullSpan(all)
	if len(all) > 0 {
		committed.to = s.committedEnd(all)
	}
	err = committed.eachChunkBackward(func(i int, begin, end int64) error {
		return all[i].EachRecord(ctx, begin, end, func(line []byte) {
			if tail, ok := jsonline.ScanTrailer(line); ok && len(tail.Run) > 0 {
				e.AfterRun, e.AfterSeq = string(tail.Run), tail.Seq
			}
		})
	}, func(position) bool { return e.AfterRun != "" })
	if err != nil {
		return err
	}
	return layout.AppendStateEntry(dir, layout.JobsFile, e)
}

// ReadLeaders returns a function that names the job whose collector had the directory at a given time, or had it last before
// then. The name is "" if the state directory does not have it.
func ReadLeaders(dir string) (leaderAt func(time.Time) string) {
	entries := slices.Concat(layout.ReadStateEntries[jobEntry](dir, layout.JobStartsFile), layout.ReadStateEntries[jobEntry](dir, layout.JobsFile))
	return func(at time.Time) string {
		var leader jobEntry
		for _, e := range entries {
			if isStart := !e.Ended && !e.Joined; isStart && e.Started.After(leader.Started) && !e.Started.After(at) {
				leader = e
			}
		}
		return wire.JobOfLifecycleRun(leader.ID)
	}
}

// SavedCommand returns the command and label of a recent job from the state directory, without reading the log. An empty job
// means the one that holds the directory, provided that its app is app. Both results are empty for an unknown job.
func SavedCommand(dir, job, app string) (command, label string) {
	var leader jobEntry
	for _, file := range []string{layout.JobStartsFile, layout.JobsFile} {
		for _, e := range layout.ReadStateEntries[jobEntry](dir, file) {
			switch {
			case e.Command == "":
			case e.ID == job:
				return e.Command, e.Label
			case !e.Joined && !e.Started.Before(leader.Started):
				leader = e
			}
		}
	}
	if job != "" || leader.App != app {
		return "", ""
	}
	return leader.Command, leader.Label
}
