package publisher

import (
	"cmp"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/store/ring"
)

// A buffer file is delivered only if some process lives long enough to drain it, and in a crash loop none does. So a start
// waits for the files of its predecessors, and an early error for its acknowledgement; see
// docs/adr/0003-a-publisher-assumes-that-the-process-may-exit.md.
const (
	maxStartWait = time.Second
	earlyPeriod  = 10 * time.Second
)

// guardsEarlyExit reports whether the buffer is a file that no master or wrapper looks after, and the program accepts waits.
func (p *Publisher) guardsEarlyExit() bool {
	if p.ring.Path() == "" || p.cfg.Overflow == overflowShed {
		return false
	}
	return p.supervision.isAbsent()
}

// canDrainFirst reports whether the start has leftovers to wait for, and a server to send them to.
func (p *Publisher) canDrainFirst() bool {
	if !p.connected.Load() || p.cfg.predecessorDone != nil { // a successor starts within a log call
		return false
	}
	return ring.MayHaveLeftovers(p.cfg.BufferDir) || slices.ContainsFunc(p.cfg.siblingBufferDirs(), ring.MayHaveLeftovers)
}

// awaitLeftovers waits for the first pass over the buffer directory. After a timeout that continues in the background.
func (p *Publisher) awaitLeftovers() {
	select {
	case <-p.leftovers.firstPassDone:
	case <-time.After(cmp.Or(p.cfg.startWait, maxStartWait)):
	}
}

// awaitEarlyError waits briefly for the error just buffered. After a timeout the file has it, so nothing is printed.
func (p *Publisher) awaitEarlyError() {
	if !p.connected.Load() || p.longOutage.Load() {
		return
	}
	now := time.Now()
	switch {
	case now.Sub(p.cfg.firstRunAt) >= earlyPeriod:
		p.earlyErrorsWait.Store(false)
	case p.fallback.allowAckWait(now):
		p.awaitErrorAck()
	case p.earlyErrorsWait.Swap(false): // spares a flood the clock and the lock
		time.AfterFunc(errorAckEvery, func() { p.earlyErrorsWait.Store(true) })
	}
}
