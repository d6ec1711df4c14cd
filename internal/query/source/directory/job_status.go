package directory

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/record"
)

// liveness is the state of a directory from which the status of a job without an end record is inferred. A running job holds
// the directory's lock or, if it has joined another job's collector, a buffer file for its end record. Process IDs prove
// nothing: they are reused, and differ between containers.
//
// Gather it before reading the log. A job that releases its lock in between has written its end record first.
type liveness struct {
	at time.Time

	lockKnown bool
	lockHeld  bool
	heldSince int64     // in Unix seconds
	heartbeat time.Time // the last heartbeat of the lock's latest holder

	buffersKnown        bool
	endBufferOwnerAlive map[string]bool // by job: whether the owner of the buffer file for its end record is alive
	bufferedLifecycles  []record.Record // lifecycle records that are still in buffer files
	hasStream           bool            // there is a stream, so a record may have left its buffer but not yet be in the log
}

func (s Source) readLiveness() liveness {
	e := liveness{at: time.Now(), endBufferOwnerAlive: map[string]bool{}}
	if !s.Handler.JSON || s.Handler.Former { // the rest of a job may be in another file
		return e
	}
	// Buffers first: a job that has taken over removes its file before it frees the lock.
	missing, err := e.readBuffers(s.Dir)
	path := layout.StatePath(s.Dir, layout.LockFile)
	holder, held := filesystem.ReadLockHolder(path)
	e.lockHeld, e.heldSince = held, holder.Since
	e.lockKnown = held || holder.ID != ""
	elsewhere := held && missing && !holder.Machine.IsThis()
	e.buffersKnown = e.lockKnown && err == nil && !elsewhere
	if info, err := os.Stat(path); err == nil {
		e.heartbeat = info.ModTime()
	}
	_, err = os.Stat(layout.StatePath(s.Dir, layout.StreamDir))
	e.hasStream = err == nil
	return e
}

// readBuffers reads the buffer files of joined jobs. missing reports that a buffer directory does not exist on this machine.
func (live *liveness) readBuffers(dir string) (missing bool, readErr error) {
	for _, dir := range layout.BufferDirs(dir) {
		files, err := ring.List(dir, wire.JobWorkerName+"-")
		if errors.Is(err, fs.ErrNotExist) {
			missing = true
		} else if err != nil {
			readErr = err
		}
		for _, f := range files {
			if errors.Is(f.Err, fs.ErrPermission) || errors.Is(f.Err, ring.ErrInUse) {
				readErr = f.Err
			} else if f.Err == nil && f.Info.Identity.App == layout.OwnApp {
				live.readBuffer(f)
			}
		}
	}
	return missing, readErr
}

func (live *liveness) readBuffer(f ring.FileStatus) {
	job := wire.JobOf(f.Info.Identity.Run)
	if job == "" {
		return
	}
	if !f.Stats.Sealed && f.InUse() {
		live.endBufferOwnerAlive[job] = true
		return
	}
	lines, err := f.ReadPending() // fails if it has just been delivered
	// An empty, unsealed buffer without an owner means that the job died without writing its end record.
	abandoned := err == nil && len(lines) == 0 && !f.Stats.Sealed
	if abandoned && !live.endBufferOwnerAlive[job] {
		live.endBufferOwnerAlive[job] = false
	}
	for _, line := range lines {
		if r, ok := outcome.ParseJobLifecycle(bytes.TrimSuffix(line, []byte("\n"))); ok {
			live.bufferedLifecycles = append(live.bufferedLifecycles, r)
		}
	}
}

func (live liveness) addBufferedTo(all lifecycles) {
	for _, r := range live.bufferedLifecycles {
		all.add(r)
	}
}

// status decides the status of the job that begins at a boundary. leader is the newest start of a collector in the log.
// A suspended job keeps its lock, so it is running. A copy of the directory has no locks, so its running jobs count as
// died, unless it is read together with the original.
func (live liveness) status(job, leader jobBoundary, l lifecycle) source.Status {
	alive, hasBuffer := live.endBufferOwnerAlive[job.id]
	leads := leader.id == job.id
	endMayBeInStream := job.kind == kindJoined && !leads && live.hasStream
	switch {
	case l.end.Status != "":
		return l.end.Status
	case alive, leads && live.lockHeld && live.heldSince <= leader.started.Unix():
		return source.Running
	case job.started.After(live.at) && !job.started.After(time.Now()): // it began while the log was read
		return source.Running
	case hasBuffer:
		return source.Died
	case !l.expectsEnd(), !live.canObserve(job, leader):
		return source.Unknown
	case endMayBeInStream && live.lockHeld:
		return source.Running
	}
	return source.Died
}

// canObserve reports whether the lock and the buffer files would show the job if it were running.
// They cannot be read for a rotated file alone, without .logbraid, or from another account. A job without an end record
// is then unknown, as it is if a handler filters out logbraid's own records.
func (live liveness) canObserve(job, leader jobBoundary) bool {
	if job.kind == kindJoined {
		return live.buffersKnown
	}
	return live.lockKnown || leader.id != job.id
}

// collectorStarts returns the collector starts among boundaries. If retention has left none, it returns a placeholder for the last
// job whose start was deleted, since its collector may still be running.
func collectorStarts(boundaries []jobBoundary) []jobBoundary {
	placeholder, collectors := jobBoundary{started: time.Now()}, make([]jobBoundary, 0, len(boundaries))
	for _, b := range boundaries {
		if isCollectorStart(b) && !b.started.IsZero() {
			collectors = append(collectors, b)
		} else if b.startDeleted {
			placeholder.id = b.id
		}
	}
	if len(collectors) == 0 {
		return []jobBoundary{placeholder}
	}
	return collectors
}

// fillJob fills in a job's command, status and duration. j must already have the times of its records. lastOutput is the
// time of the newest record that is not logbraid's own.
// A running job has its duration so far. For died and unknown, the duration runs to the last record. A Python script
// that died in a crash has its signal.
func (live liveness) fillJob(j *source.Job, start jobBoundary, collectors []jobBoundary, l lifecycle, lastOutput time.Time) {
	j.Command, j.Label, j.Host, j.Cwd, j.JobEnding = l.Command, l.Label, l.Host, l.Cwd, l.end
	j.Status = live.status(start, collectors[len(collectors)-1], l)
	if len(j.Apps) == 0 && l.App != "" {
		j.Apps = []string{l.App}
	}
	if l.durationMS != nil {
		j.Ended = l.endedAt
	} else if j.Status == source.Died { // it may have been found dead much later
		j.Ended = lastOutput
	}
	if j.Ended.Before(j.Started) {
		j.Ended = j.Started
	}
	j.DurationMS, j.LatestEnd = j.Ended.Sub(j.Started).Milliseconds(), j.Ended
	switch {
	case l.durationMS != nil:
		j.DurationMS = *l.durationMS
	case j.Status == source.Running:
		j.DurationMS, j.LatestEnd = max(0, live.at.Sub(j.Started).Milliseconds()), time.Now()
	case j.Status == source.Died:
		if by := live.latestDeathTime(start, collectors, l); by.After(j.LatestEnd) {
			j.LatestEnd = by
		}
	}
}

// latestDeathTime returns the latest time at which a job can have died.
func (live liveness) latestDeathTime(start jobBoundary, collectors []jobBoundary, l lifecycle) time.Time {
	switch next := slices.Index(collectors, start) + 1; {
	case l.end.Status != "":
		return l.endedAt
	case start.kind == kindJoined:
		return live.at
	case next < len(collectors):
		return collectors[next].started
	}
	return live.heartbeat.Add(time.Second)
}
