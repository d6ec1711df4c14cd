package publisher

import (
	"errors"

	"github.com/logbraid/logbraid/internal/base/origin"
	"github.com/logbraid/logbraid/internal/store/task"
	"github.com/logbraid/logbraid/internal/worker/sender"
)

// newNote returns the state of the run, for the verdict of a wrapper.
func (r *run) newNote() sender.Note {
	stats := r.ring.Stats()
	return sender.Note{Run: r.id.Run, Log: r.logName, Buffer: r.ring.Path(), Dropped: stats.TotalDropped()}
}

// noteStartFromEnv announces the run to a wrapper, in case the process is killed. A master drains such a buffer at once.
func (r *run) noteStartFromEnv() {
	r.relayDir = origin.RelayDirFromEnv()
	if r.relayDir == "" {
		return
	}
	r.logName = sender.LogName(r.cfg.NATS, r.cfg.Prefix)
	if !r.supervision.HasMaster() {
		r.newNote().Save(r.relayDir)
	}
}

// noteClose passes the result of Close on to a wrapper.
func (r *run) noteClose(err error) {
	note := r.newNote()
	note.Closed = true
	note.Buffer = ""
	if unacked, ok := errors.AsType[*UnackedError](err); ok {
		note.Buffer = unacked.Kept
		note.Lost = unacked.Lost
		if unacked.Kept == "" {
			note.Lost += unacked.Records
		}
	}
	note.Save(r.relayDir)
}

// announceRunFromEnv lets a wrapper name this run in the record of the process's death. Of several publishers, the
// process's counts, or else the first that was configured from the environment.
func (r *run) announceRunFromEnv(isDefault bool) {
	if r.inherited.underRelay && !r.IsWrapper {
		_ = task.WriteRun(origin.RelayDirFromEnv(), r.id.Run, isDefault) // the death is logged without it too
	}
}
