package publisher

import (
	"context"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/ratelimit"
	"github.com/logbraid/logbraid/pkg/record"
)

// consoleFallback writes records to the console that would otherwise be lost with the process: a record that cannot be
// delivered must still be visible.
type consoleFallback struct {
	*console

	dumpMu    sync.Mutex
	dumpedSeq uint64 // the last seq of the buffer that was written

	ackWaitMu sync.Mutex
	ackWaits  ratelimit.Limiter
}

// dumpUnacked writes the unacknowledged records that no file holds to the console, each once. They stay in the
// buffer, and are still delivered if the process lives long enough.
func (p *Publisher) dumpUnacked() {
	if p.console != nil || p.ring.Durable() {
		return
	}
	f := &p.fallback
	f.dumpMu.Lock()
	defer f.dumpMu.Unlock()
	first := true
	for seq, line := range p.ring.PendingRecords(f.dumpedSeq) {
		if first {
			p.cfg.Diagnostics.Warn("records are not acknowledged and no buffer file holds them: writing them to the console")
		}
		f.writeLine(line)
		f.dumpedSeq, first = seq, false
	}
}

// An error is often the last record before os.Exit, which a buffer in memory does not survive. So the
// process's publisher waits briefly for its acknowledgement. A program that logs errors all the time is
// held up for at most errorAckWait in each errorAckEvery.
const (
	errorAckWait  = 20 * time.Millisecond
	errorAckEvery = time.Second
	errorAckBurst = 10
)

// awaitAckBestEffort makes sure, as far as it can, that the record just buffered outlives the process.
func (p *Publisher) awaitAckBestEffort(level record.Level, body []byte) {
	switch {
	case p.cfg.Overflow == overflowShed:
	case p.ownership.refs.Load() == 0: // started by a package-level function: Close will not be called
		p.flushBeforeExit()
	case level >= record.Error && p.fallback.allowAckWait(time.Now()):
		if !p.awaitErrorAck() {
			p.fallback.writeUnnumbered(body)
		}
	}
}

// awaitErrorAck reports whether the buffered records are acknowledged within errorAckWait.
func (p *Publisher) awaitErrorAck() bool {
	ctx, cancel := context.WithTimeout(context.Background(), errorAckWait)
	defer cancel()
	left, _ := p.flushWaiters.wait(ctx, p.senderDone, p.wakeSender, p.ring.Progress)
	return left == 0
}

func (f *consoleFallback) allowAckWait(now time.Time) bool {
	f.ackWaitMu.Lock()
	defer f.ackWaitMu.Unlock()
	return f.ackWaits.AllowBurst(now, errorAckEvery, errorAckBurst)
}
