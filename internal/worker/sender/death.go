package sender

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/internal/worker/ending"
	"github.com/logbraid/logbraid/pkg/record"
)

// TasksPath returns the path of the task file of a process that no parent watches, which is next to its buffer file.
func TasksPath(ringPath string) string { return task.OwnerPath(ringPath) }

// DeathRunID returns the ID of the run that has the record of a drained run's death. Every drainer gets the same ID,
// so the collector writes the record once.
func DeathRunID(run string) string {
	return wire.JobRunID(wire.JobOf(run), deriveRunID("death of "+run))
}

// errKilledOrUnclosed is the error in the warning about a process that has left no evidence of a death.
var errKilledOrUnclosed = errors.New("it was killed, or it exited without calling Close")

// readTasks returns the tasks that the owner of a leftover has kept next to it, or nil.
func readTasks(r *ring.Ring, run Run) *ending.State {
	if run.PowerLoss {
		return nil // the file may list tasks that had ended
	}
	tasks := ending.StateOf(task.Read(TasksPath(r.Path())), "")
	if tasks.HasUnwoundTasks() {
		tasks.BlameTask(ReadCrashedTaskID(r.Path()))
	}
	return tasks
}

// watchedTaskAttrs returns the fields for the tasks that ended with the relay that owned a leftover.
func watchedTaskAttrs(r *ring.Ring) []slog.Attr {
	tables, sampled := task.ReadWatched(r.Path())
	attrs := ending.JoinedStateOf(tables).Attrs()
	mayBeStale := sampled || r.Info().MayHaveLostTail(r.Path())
	if mayBeStale && len(attrs) > 0 {
		attrs = append(attrs, slog.Bool(task.SampledKey, true))
	}
	return attrs
}

// timeOfDeath returns the latest time at which the owner of a leftover can have died: before its next lease renewal.
func timeOfDeath(r *ring.Ring) time.Time {
	return r.ModTime().Add(min(time.Since(r.ModTime()), ring.MaintainInterval))
}

// reportDeath logs that the owner of a leftover has ended without closing it, unless another record says so.
//
// The record has a run of its own, as a master's has. On a shared file system the owner may only have been suspended,
// and it would then use the leftover's next seq itself.
func (s *Sender) reportDeath(ctx context.Context, run Run, tasks *ending.State) error {
	policy := s.ring.UnclosedPolicy()
	hasRecord := run.Crash != "" || run.PowerLoss
	if policy == ring.UnclosedIgnored || run.Closed || hasRecord {
		return nil
	}
	death := ending.Unobserved(tasks).Record(ending.Worker,
		slog.Int("pid", run.PID),
		slog.String(wire.DeadRunKey, run.Run),
		slog.Uint64("last_seq", run.Last),
		slog.Uint64("recovered", run.Sent),
	)
	if policy != ring.UnclosedIsDeath && !tasks.HasTasks() {
		death.Level, death.Msg = record.Warn, wire.MsgWorkerUnclosed
		death.Fields = append(death.Fields, slog.Any("error", errKilledOrUnclosed))
		if policy == ring.UnclosedIsExpected {
			death.Level = record.Info
		}
	}
	return s.sendAboutRun(ctx, DeathRunID(run.Run), death.On(run.Host).Line(timeOfDeath(s.ring)))
}

// addConstantFields adds the constant fields of a leftover's owner to a record about it.
func addConstantFields(line *encode.Line, r *ring.Ring) {
	fields, _ := encode.ParseFields(r.Info().Fields) // validated by the worker
	line.MergeAttrs(fields)
}

// removeOrphanedTaskFiles removes the task files whose buffer is gone, such as those of a process that outlived its relay.
func removeOrphanedTaskFiles(dir string) { task.RemoveOrphans(dir, ring.Suffix) }
