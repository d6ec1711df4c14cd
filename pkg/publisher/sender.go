package publisher

import (
	"time"

	"github.com/logbraid/logbraid/internal/worker/sender"
)

// interval is the least time between two messages, unless the second is full or a caller waits for it.
// At 1,000 records/s that halves the processor time of worker and server.
const interval = 5 * time.Millisecond

// States of Publisher.send.
const (
	working = iota
	idle    // until there is a record
	pacing  // until the next message is due
)

// send is the one goroutine that talks to the server: it takes what the buffer holds, has it delivered,
// tells of drops, and ends the run. While it awaits an acknowledgement the next batch grows by itself.
//
//	emit ── put ──> buffer ─┐        ┌── publish ──> server ──> collector
//	  └── wake, if it rests ┴─ send ─┤
//	                                 └── answer: release, admit blocked calls, end flushes
func (p *Publisher) send(link *sender.Link) {
	defer close(p.done)
	defer link.Close()
	if p.cfg.predecessor != nil { // its records come first
		select {
		case <-p.cfg.predecessor:
			p.crash = p.crash || p.watchCrash()
		case <-p.abort:
		}
	}
	due := time.NewTimer(0) // the next message
	defer due.Stop()
	for faulty := false; ; {
		p.over.report()
		if err := p.ring.Fault(); err != nil && !faulty {
			faulty = true
			p.cfg.Diagnostics.Error("the buffer file cannot be written: records are kept in memory, and lost if the process is killed", "file", p.ring.Path(), "error", err)
		}
		if !p.held() {
			if !p.closed.Load() {
				p.rest(idle, nil, p.hasWork)
			} else if p.over.seal() { // otherwise something came in between
				p.ended = p.sender.End(p.abort) == nil
				return
			}
			continue
		}
		p.rest(pacing, due.C, p.hurried)
		due.Reset(interval)
		if _, err := p.sender.Send(p.abort); err != nil {
			return
		}
		p.mute.Store(false)
		p.over.progressed()
		if p.flushes.n.Load() > 0 {
			p.flushes.progressed()
		}
	}
}

// rest ends when a caller wakes the sender, or with the timer. ready is asked once more behind the
// change of the state: a caller that came before it saw a sender that works.
func (p *Publisher) rest(state int32, timer <-chan time.Time, ready func() bool) {
	p.state.Store(state)
	defer p.state.Store(working)
	if ready() {
		return
	}
	select {
	case <-p.wake:
	case <-timer:
	case <-p.closing:
	}
}

func (p *Publisher) held() bool {
	admitted, released := p.ring.Progress()
	return admitted != released
}

func (p *Publisher) hasWork() bool { return p.held() || p.over.outage.Load() }

// hurried reports whether the next message goes at once.
func (p *Publisher) hurried() bool {
	return p.closed.Load() || p.flushes.n.Load() > 0 || p.over.blocked.Load() > 0 || p.ring.Used() >= p.full
}

// appended wakes the sender, if it rests and has something to do now. Otherwise it costs one load.
func (p *Publisher) appended() {
	if state := p.state.Load(); state == idle || state == pacing && p.ring.Used() >= p.full {
		p.hurry()
	}
}

// hurry wakes the sender, if it rests.
func (p *Publisher) hurry() {
	if state := p.state.Load(); state != working && p.state.CompareAndSwap(state, working) {
		select {
		case p.wake <- struct{}{}:
		default:
		}
	}
}
