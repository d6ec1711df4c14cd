package publisher

import (
	"fmt"
	"path/filepath"
	"time"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
)

// segmentSize is the step in which an unlimited buffer grows and shrinks. Two segments are in memory.
const segmentSize = 8 << 20

// buffer creates the buffer, in a file if there is a directory for it.
func (p *Publisher) buffer() (_ *ring.Ring, err error) {
	size, owner := p.cfg.Buffer, ring.Owner{Identity: p.id, Prefix: p.cfg.Prefix, Fields: p.cfg.Fields}
	if p.cfg.ReplaceAttr != nil {
		owner.Fields = replacer(p.cfg.ReplaceAttr).fields(p.constants)
	}
	if size == Unlimited {
		size, owner.Unlimited = max(segmentSize, 2*p.cfg.MaxRecord), true
		if p.cfg.BufferDir == "" {
			if p.cfg.BufferDir, err = sender.StateDir(p.cfg.NATS, p.cfg.Prefix); err != nil {
				return nil, err
			}
		}
	}
	if p.cfg.BufferDir == "" {
		return ring.New(size, p.id)
	}
	// The files are used by name for as long as the program runs, and it may change its directory.
	if p.cfg.BufferDir, err = filepath.Abs(p.cfg.BufferDir); err == nil {
		err = filesystem.MkdirAll(p.cfg.BufferDir, 0o700)
	}
	if err != nil {
		return nil, fmt.Errorf("create buffer directory: %w", err)
	}
	return ring.Create(filepath.Join(p.cfg.BufferDir, ring.FileName(p.id)), size, owner)
}

// watchBuffer checks the buffer file periodically until the sender has stopped.
func (p *Publisher) watchBuffer() {
	if p.ring.Path() == "" {
		<-p.done
		return
	}
	tick := time.NewTicker(ring.CheckEvery)
	defer tick.Stop()
	for predecessor := p.cfg.predecessor; ; {
		select {
		case <-predecessor: // it has released the crash output
			predecessor, p.crash = nil, p.crash || p.watchCrash()
		case <-tick.C:
			p.checkBuffer()
		case <-p.done:
			return
		}
	}
}

func (p *Publisher) checkBuffer() {
	was, durable := p.ring.Path(), p.ring.Durable()
	switch restored, err := p.ring.Check(); {
	case restored:
		p.cfg.Diagnostics.Warn("the buffer file was removed and has been rewritten; if machines share its directory, set LOGBRAID_BUFFER_DIR to a local disk", "file", p.ring.Path())
		if p.crash {
			p.unwatchCrash(was)
			p.crash = p.watchCrash()
		}
	case err != nil && durable:
		p.cfg.Diagnostics.Error("the buffer file was removed: unacknowledged records are lost if the process is killed", "file", p.ring.Path(), "error", err)
	}
}
