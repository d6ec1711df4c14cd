package publisher

import (
	"errors"

	"github.com/logbraid/logbraid/internal/base/origin"
	"github.com/logbraid/logbraid/internal/worker/sender"
)

// newNote returns the state of the run, for the verdict of a wrapper.
func (p *Publisher) newNote() sender.Note {
	stats := p.ring.Stats()
	return sender.Note{Run: p.id.Run, Log: p.logName, Buffer: p.ring.Path(), Dropped: stats.TotalDropped()}
}

// noteStartFromEnv announces the run to a wrapper, in case the process is killed. A master drains such a buffer at once.
func (p *Publisher) noteStartFromEnv() {
	p.relayDir = origin.RelayDirFromEnv()
	if p.relayDir == "" {
		return
	}
	p.logName = sender.LogName(p.cfg.NATS, p.cfg.Prefix)
	if !p.supervision.hasMaster() {
		p.newNote().Save(p.relayDir)
	}
}

// noteClose passes the result of Close on to a wrapper.
func (p *Publisher) noteClose(err error) {
	note := p.newNote()
	note.Closed = true
	note.Buffer = ""
	if unacked, ok := errors.AsType[*UnackedError](err); ok {
		note.Buffer = unacked.Kept
		note.Lost = unacked.Lost
		if unacked.Kept == "" {
			note.Lost += unacked.Records
		}
	}
	note.Save(p.relayDir)
}
