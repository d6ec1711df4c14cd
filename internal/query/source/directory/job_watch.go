package directory

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/ring"
)

// errJobOver ends the walk of a Request with UntilJobEnd.
var errJobOver = errors.New("the job is over")

// A jobEndWatch detects when a follower has read all of a job. It is passed every line that the follower reads.
// Without access to the locks, it waits for the job's end record or a later master's start. In a file without
// logbraid's own records, the next job's records may follow, unless the jobs ran under "logbraid run" or --share.
type jobEndWatch struct {
	source     Source
	job        jobBoundary
	lifecycles lifecycles
	leader     jobBoundary // the newest start of a collector
	isLeader   bool        // the job's collector wrote the current line

	finished bool // all of the job that will reach the log was committed when the follower last reached the log's end
	stranded bool // records of the job remain in buffers, and no master is running to deliver them
}

// watchJob prepares to follow a job until its end, or turns following off if the job is already over. Call it before listing
// the files for reading.
func (r *reader) watchJob(ctx context.Context) error {
	e := r.source.readLiveness()
	scope, err := r.source.scopeOf(ctx, cmp.Or(r.PickedJob, r.Job))
	if err != nil {
		return err
	}
	r.Job, r.jobWatch = scope.id, &jobEndWatch{source: r.source}
	r.jobWatch.beginAt(scope, scope.from)
	if err := r.jobWatch.updateFinished(e); err != nil {
		return err
	}
	if r.jobWatch.finished {
		r.Wait = nil
	}
	return nil
}

// beginAt initializes the watch for a follower that starts at from.
func (w *jobEndWatch) beginAt(scope jobScope, from position) {
	scope.finder.decodeLifecycle(scope.id)
	w.job, w.lifecycles, w.isLeader = scope.start, scope.finder.lifecycles, scope.start.kind != kindJoined
	for _, b := range collectorStarts(scope.boundaries) {
		w.leader = b
		if !b.at.before(w.job.at) && !from.before(b.at) {
			w.isLeader = b.id == w.job.id
		}
	}
}

func (w *jobEndWatch) observe(line []byte) {
	r, ok := outcome.ParseJobLifecycle(line)
	if !ok {
		return
	}
	if wire.JobOfLifecycleRun(r.Run) == w.job.id {
		w.lifecycles.add(r)
	}
	if r.Msg == wire.MsgCollectorStarted {
		w.leader = collectorBoundary(r.Run, r.Time, position{})
		w.isLeader = w.leader.id == w.job.id
	}
}

// ownsLine reports whether the current line is the job's.
func (w *jobEndWatch) ownsLine(line []byte) bool {
	tail, _ := jsonline.ScanTrailer(line)
	if job := wire.JobOf(tail.Run); len(job) > 0 {
		return string(job) == w.job.id
	}
	return w.isLeader || string(tail.Run) == w.job.id
}

// updateFinished updates w.finished and w.stranded.
func (w *jobEndWatch) updateFinished(e liveness) error {
	for _, r := range e.bufferedLifecycles {
		if r.Msg == wire.MsgJobStarted { // an end record counts only once it is in the log
			w.lifecycles.add(r)
		}
	}
	l := w.lifecycles[w.job.id]
	status := e.status(w.job, w.leader, l)
	if status == source.Unknown && !e.canObserve(w.job, w.leader) {
		if !l.expectsEnd() {
			return fmt.Errorf(
				"cannot tell when job %s ends: %s has no record of its command, and the directory's lock and buffers cannot be read",
				w.job.id, w.source.Path)
		}
		return nil // only its end record can show that it is over
	}
	if status == source.Running {
		return nil
	}
	undelivered := w.hasUndelivered(l.end.Status != "")
	canDeliver := e.lockHeld
	for _, alive := range e.endBufferOwnerAlive {
		canDeliver = canDeliver || alive // a live standby will take over
	}
	w.finished, w.stranded = !undelivered || !canDeliver, undelivered && !canDeliver
	return nil
}

// hasUndelivered reports whether the job has left records or exit states that a master has yet to write. Once the job has
// ended, a surviving worker with an empty buffer does not count.
func (w *jobEndWatch) hasUndelivered(ended bool) bool {
	if slices.ContainsFunc(ring.ListReadable(layout.BufferDirs(w.source.Dir), ""), func(f ring.FileStatus) bool {
		if wire.JobOf(f.Info.Identity.Run) != w.job.id {
			return false
		}
		return !ended || f.Stats.Pending > 0 || !f.InUse()
	}) {
		return true
	}
	// Check the exit states after the buffers: an exit state is saved before its buffer file is removed.
	entries, _ := os.ReadDir(layout.StatePath(w.source.Dir, layout.ExitStateDir)) // a user who cannot read them relies on the log alone
	return slices.ContainsFunc(entries, func(entry os.DirEntry) bool {
		id, complete := strings.CutSuffix(entry.Name(), ".json")
		return complete && wire.JobOf(id) == w.job.id
	})
}

// idle pauses a follower that has reached the end of the log. Once the watched job is over, it lets the follower read to the
// end once more, and then returns errJobOver.
func (r *reader) idle() error {
	if r.jobWatch == nil {
		return r.pause(source.PollEvery)
	}
	if r.jobWatch.finished {
		return errJobOver
	}
	if err := r.jobWatch.updateFinished(r.source.readLiveness()); err != nil || r.jobWatch.finished {
		return err
	}
	return r.pause(source.PollEvery)
}
