package publisher

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/logbraid/logbraid/internal/base/outagelog"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/codec/redact"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
)

// newBuffer creates the buffer, and sets Config.BufferDir to the directory of its file, or to "" if it is in memory.
func (p *Publisher) newBuffer() (*ring.Ring, error) {
	size := p.cfg.Buffer
	token, _ := natsconn.JoinToken(p.cfg.NATS)
	owner := ring.Owner{Identity: p.id, SubjectPrefix: p.cfg.Prefix, Fields: p.cfg.Fields, LogKey: token.LogKey()}
	if p.cfg.ReplaceAttr != nil {
		owner.Fields = redact.Func(p.cfg.ReplaceAttr).ApplyToFields(p.constantAttrs, maxFieldsLen)
	}
	if size == Unlimited || p.cfg.growsInOutage {
		size = max(defaultBufferSize, 2*p.cfg.MaxRecord)
		owner.UnlimitedBuffer = true
	}
	switch {
	case p.cfg.BufferDir == NoBufferDir:
	case p.cfg.BufferDir != "":
		return p.newBufferFile(size, owner)
	case p.cfg.Buffer == Unlimited || p.cfg.NATS.InProcess == nil: // no later start could reach a server in this process
		r, err := p.newDefaultBufferFile(size, owner)
		if err == nil || p.cfg.Buffer == Unlimited {
			return r, err
		}
	}
	p.cfg.BufferDir = ""
	return ring.New(size, p.id)
}

func (p *Publisher) newDefaultBufferFile(size int, owner ring.Owner) (r *ring.Ring, err error) {
	p.cfg.BufferDir, err = sender.MakeDefaultBufferDir(p.cfg.NATS, p.cfg.Prefix)
	if err != nil {
		return nil, err
	}
	r, err = p.newBufferFile(size, owner)
	p.dirIsDefault = err == nil
	return r, err
}

func (p *Publisher) newBufferFile(size int, owner ring.Owner) (r *ring.Ring, err error) {
	// The files are used by name for as long as the program runs, and it may change its directory.
	p.cfg.BufferDir, err = filepath.Abs(p.cfg.BufferDir)
	if err != nil {
		return nil, fmt.Errorf("create buffer directory: %w", err)
	}
	return ring.CreateOrSpill(filepath.Join(p.cfg.BufferDir, ring.FileName(p.id)), size, owner)
}

// onJoining assigns the buffer to the log that is about to get its records, so that a kill leaves the rest to the same log.
func (p *Publisher) onJoining(logKey uint64) error {
	p.ring.SetLogKey(logKey)
	return nil
}

// watchBuffer checks the buffer file periodically until the sender has stopped.
func (p *Publisher) watchBuffer() {
	if p.ring.Path() == "" {
		<-p.senderDone
		return
	}
	p.checkAndLogSpill()
	defer p.checkAndLogSpill()
	tick := time.NewTicker(ring.MaintainInterval)
	defer tick.Stop()
	defer processEvidence.remove(p)
	closing := p.closing
	for {
		select {
		case <-closing: // a kill while Close waits for the server is no death
			closing = nil
			processEvidence.remove(p)
		case <-tick.C:
			p.maintainBuffer()
			if p.overflow.dropping.Load() {
				p.newNote().Save(p.relayDir)
			}
			processEvidence.maintain()
		case <-p.senderDone:
			return
		}
	}
}

func (p *Publisher) maintainBuffer() {
	durable := p.ring.Durable()
	spilled := p.checkAndLogSpill()
	restored, err := p.ring.Maintain()
	if spilled && p.ring.SpillErr() == nil {
		p.diskOutageLog.End("the buffer is on disk again", slog.String("file", p.ring.Path()))
		p.overflow.onRoom() // a growing buffer has room again
	}
	switch {
	case restored:
		p.cfg.Diagnostics.Warn("the buffer file was removed and has been rewritten; if machines share its directory, set LOGBRAID_BUFFER_DIR to a local disk",
			"file", p.ring.Path())
		p.setCrashOutput()
	case err != nil && durable:
		p.cfg.Diagnostics.Error("the buffer file was removed: unacknowledged records are lost if the process is killed",
			"file", p.ring.Path(), "error", err)
	}
}

// spillWarnInterval is how long the buffer must have been on disk before the next spill is logged. On a disk that is almost
// full, it may move back and forth every second.
const spillWarnInterval = time.Minute

// checkAndLogSpill reports whether the buffer keeps records in memory because its file cannot be written, and logs that.
func (p *Publisher) checkAndLogSpill() bool {
	err := p.ring.SpillErr()
	if err == nil {
		return false
	}
	if time.Since(p.spilledAt) >= spillWarnInterval {
		p.diskOutageLog.Logger().ErrorContext(outagelog.Warning(),
			"the buffer file cannot be written: records are kept in memory until it can, and lost if the process is killed",
			"file", p.ring.Path(), "error", err)
	}
	p.spilledAt = time.Now()
	return true
}
