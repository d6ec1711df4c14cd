package publisher

import (
	"errors"

	"github.com/logbraid/logbraid/internal/base/origin"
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
	if !r.supervision.hasMaster() {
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
