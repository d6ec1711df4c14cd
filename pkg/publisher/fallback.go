package publisher

import (
	"sync"
	"sync/atomic"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/internal/base/outagelog"
)

// consoleFallback writes records to the console that would otherwise be lost with the process: a record that cannot be
// delivered must still be visible.
type consoleFallback struct {
	*console
	lastLineFollows atomic.Bool // Main is closing the publisher, and will say why records were written here

	dumpMu    sync.Mutex
	dumpedSeq uint64 // the last seq of the buffer that was written
}

// isKept reports whether the buffered records outlive the process, or are a supervisor's to print (I33).
func (p *Publisher) isKept() bool { return p.ring.Durable() && !p.diskEnds }

// dumpUnacked writes the unacknowledged records that no file holds to the console, each once. They stay in the
// buffer, and are still delivered if the process lives long enough.
func (p *Publisher) dumpUnacked() {
	if p.console != nil || p.isKept() {
		return
	}
	f := &p.fallback
	f.dumpMu.Lock()
	defer f.dumpMu.Unlock()
	first := true
	for seq, line := range p.ring.PendingRecords(f.dumpedSeq) {
		if first {
			p.cfg.Diagnostics.WarnContext(diagnostics.Note{Omit: f.lastLineFollows.Load()}.In(outagelog.Warning()),
				"records are not acknowledged and no buffer file holds them: writing them to the console")
		}
		f.writeLine(line)
		f.dumpedSeq, first = seq, false
	}
}
