package publisher

import (
	"time"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/worker/sender"
)

// States of Publisher.send.
const (
	working   = iota
	idle      // waiting for a record
	pacing    // waiting until the next message is due
	gathering // waiting longer, to batch more in a large fleet
)

// send is the only goroutine that talks to the server. It delivers the buffered records, reports drops, and ends the
// run. While it waits for an acknowledgement, new records accumulate into the next batch.
//
//	emit ── put ──> buffer ─┐        ┌── publish ──> server ──> collector
//	  └── wake, if asleep ──┴─ send ─┤
//	                                 └── ack: release, admit blocked calls, end flushes
func (p *Publisher) send(link *sender.Link, ready func() error) {
	defer close(p.done)
	if p.cfg.wrapper && p.endsUnused(link, ready) {
		return
	}
	if err := ready(); err != nil { // after New has returned; the records stay in the buffer
		p.logError("connect to NATS", err)
		<-p.closing
		return
	}
	defer link.Close()
	if p.cfg.predecessor != nil { // its records come first
		select {
		case <-p.cfg.predecessor:
		case <-p.abort:
		}
	}
	due := time.NewTimer(0) // fires when the next message is due
	defer due.Stop()
	heartbeat := time.NewTicker(wire.HeartbeatInterval)
	defer heartbeat.Stop()
	var gathered time.Time // when the fleet's interval is over
	for {
		p.over.report()
		p.sendAnswers()
		if !p.held() {
			if !p.closed.Load() {
				p.sender.KeepConnected()
				if p.fleet.called.Swap(false) || p.fleet.noRollCalls.Load() {
					p.sender.Heartbeat()
				}
				p.sleep(idle, heartbeat.C, p.hasWork)
			} else if p.over.seal() { // otherwise a record arrived concurrently
				p.ended = p.sender.End(p.abort) == nil
				return
			}
			continue
		}
		p.sleep(pacing, due.C, p.mustSendNow)
		if wait := time.Until(gathered); wait > 0 {
			due.Reset(wait)
			p.sleep(gathering, due.C, func() bool { return p.urgent.Load() || p.mustSendNow() })
		}
		now := time.Now()
		gathered = now.Add(p.fleet.interval(now))
		due.Reset(minInterval)
		p.urgent.Store(false)
		admitted, before := p.ring.Progress()
		if _, err := p.sender.Send(p.abort); err != nil {
			return
		}
		_, released := p.ring.Progress()
		p.behind = released < admitted
		if released == before {
			continue // nothing was released: retry
		}
		p.longOutage.Store(false)
		p.over.progressed()
		if p.flushes.n.Load() > 0 {
			p.flushes.progressed()
		}
	}
}

// sleep blocks until the sender is woken, the timer fires or Close is called. It checks ready after changing the state,
// because a log call that came just before saw a working sender and did not wake it.
func (p *Publisher) sleep(state int32, timer <-chan time.Time, ready func() bool) {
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

func (p *Publisher) hasWork() bool {
	asked := p.fleet.called.Load() || len(p.tasks.waiting) > 0
	return p.held() || p.over.outage.Load() || asked
}

// mustSendNow reports whether the next message must be sent without delay.
func (p *Publisher) mustSendNow() bool {
	if p.behind || p.closed.Load() {
		return true
	}
	callersWait := p.flushes.n.Load() > 0 || p.over.blocked.Load() > 0
	return callersWait || p.ring.Used() >= p.full
}

// appended wakes the sender if it is asleep and has work to do now. Otherwise it costs one atomic load.
func (p *Publisher) appended() {
	if state := p.state.Load(); state == idle || state != working && p.ring.ApproxUsed() >= p.full {
		p.wakeSender()
	}
}

// expedite makes an error record skip the longer batching delay of a large fleet.
func (p *Publisher) expedite() {
	p.urgent.Store(true)
	if p.state.Load() == gathering {
		p.wakeSender()
	}
}

// wakeSender wakes the sender if it is asleep.
func (p *Publisher) wakeSender() {
	if state := p.state.Load(); state != working && p.state.CompareAndSwap(state, working) {
		select {
		case p.wake <- struct{}{}:
		default:
		}
	}
}

// endsUnused waits for the first connection attempt, and reports true if the run is closed before that without any
// record. A command that prints nothing then does not wait for a suspended server.
func (p *Publisher) endsUnused(link *sender.Link, ready func() error) bool {
	attempted := make(chan error, 1)
	go func() { attempted <- ready() }()
	select {
	case <-attempted:
		return false
	case <-p.closing:
	}
	p.ended = p.ring.Stats().Last == 0 && p.ring.SealIfEmpty() && p.ring.Stats().Last == 0 // a log call may have been in progress
	if p.ended {
		go func() {
			if <-attempted == nil {
				link.Close()
			}
		}()
	}
	return p.ended
}
