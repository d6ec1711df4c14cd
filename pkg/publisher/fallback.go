package publisher

import (
	"sync"
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/internal/base/outagelog"
	"github.com/logbraid/logbraid/internal/worker/sender"
)

// consoleFallback writes records to the console that would otherwise be lost with the process: a record that cannot be
// delivered must still be visible.
type consoleFallback struct {
	*console
	lastLineFollows atomic.Bool // Main is closing the publisher, and will say why records were written here

	dumpMu sync.Mutex
	dumped uint64 // the cursor after the last record of the buffer that was written
}

// isKept reports whether the buffered records are in a file that outlives the process, or that a supervisor will print.
func (p *Publisher) isKept() bool { return p.ring.Durable() && !p.isLastHolder }

// dumpUnacked writes the unacknowledged records that are not kept to the console, each once. They stay in the
// buffer, and are still delivered if the process lives long enough.
func (p *Publisher) dumpUnacked() {
	if p.console != nil || p.isKept() {
		return
	}
	f := &p.fallback
	f.dumpMu.Lock()
	defer f.dumpMu.Unlock()
	pending := p.ring.PendingRecords(f.dumped)
	warning := "records are not acknowledged and no buffer file holds them: writing them to the console"
	note := diagnostics.Note{Omit: f.lastLineFollows.Load()}
	if p.isLastHolder {
		pending = p.ring.AllPendingRecords(f.dumped)
		warning = sender.MsgPrintingUndelivered
		note.Omit = false
	}
	warn := sync.OnceFunc(func() { p.cfg.Diagnostics.WarnContext(note.In(outagelog.Warning()), warning) })
	for cursor, line := range pending {
		warn()
		f.writeLine(line)
		f.dumped = cursor
	}
}
