package sender

import (
	"cmp"
	"errors"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// A delivery is one message, published until there is an answer that ends it.
type delivery struct {
	*Sender
	out        *outgoing
	probe      bool // nobody seems to be there
	unanswered int  // timeouts
	inDoubt    bool // it was published, and nobody has said that it was not taken
	tries      int  // with the next so many rejections it is given up

	lost    backoff.Backoff // until it is published again, without an answer
	refused backoff.Backoff // the same, when nobody is there or not this one is wanted
}

// deliver publishes one message until there is an acknowledgement of its first record at least, or
// as many rejections as tries.
func (s *Sender) deliver(out *outgoing, tries int, stop <-chan struct{}) (wire.Ack, error) {
	if s.timer == nil {
		s.timer = time.NewTimer(time.Hour)
	}
	defer s.timer.Stop()
	d := delivery{
		Sender: s, out: out, tries: tries,
		lost:    backoff.Backoff{First: cmp.Or(s.Timeout, time.Second), Max: max(s.Timeout, 5*time.Second)},
		refused: backoff.Backoff{First: 10 * time.Millisecond, Max: time.Second / 2},
	}
	if s.waiting.IsZero() {
		s.waiting = time.Now()
	}
	out.msg.Reply = s.link.nextReply()
	for {
		if err := d.publish(); err != nil {
			return wire.Ack{}, err
		}
		if a, done, err := d.wait(stop); done || err != nil {
			s.waiting = time.Time{}
			return a, err
		}
		s.OnNoAck(time.Since(s.waiting))
		if d.probe {
			s.window.outage()
			if d.shrinks() {
				return wire.Ack{}, errSmaller
			}
		}
	}
}

// shrinks reports whether a smaller probe takes this message's place. One that may have arrived stays as it is
// unless it is large, so that a stream recognises the copy.
func (d *delivery) shrinks() bool {
	return d.out.batch.Count > 1 && (d.out.size > maxRepeated || d.out.size > probeSize && !d.inDoubt)
}

// retryAfter sets the time of the next attempt, so that probes keep to their rate.
func (d *delivery) retryAfter(pause time.Duration) {
	if d.probe && !d.shrinks() {
		pause = max(pause, probePause(len(d.out.msg.Data)))
	}
	d.timer.Reset(pause)
}

// publish hands the message to the connection. That there is none is no error: the message goes out
// when it is there.
func (d *delivery) publish() error {
	if err := d.link.reconnectIfClosed(d.out); err != nil {
		return err
	}
	d.link.clearChanges()
	err := d.link.nc.PublishMsg(d.out.msg)
	switch {
	case err == nil:
		d.published, d.inDoubt = time.Now(), true
		if d.first == d.out.batch.First {
			d.Resent.Add(1)
		}
		d.first = d.out.batch.First
	case errors.Is(err, nats.ErrMaxPayload) && !d.out.batch.End && (d.out.size > d.link.limit(d.Size) || d.link.checkLimit() != nil):
		return errSmaller // the limit has changed
	case d.link.nc.Status() == nats.CONNECTED && d.warnings.due(): // otherwise the link tells when it is
		d.diag.Warn("publish records", "error", err)
	}
	return nil
}

// wait is for an answer that ends the delivery. Without one it returns when it is time to publish again.
func (d *delivery) wait(stop <-chan struct{}) (a wire.Ack, done bool, err error) {
	d.retryAfter(d.lost.Jittered())
	for {
		select {
		case m := <-d.link.replies:
			if a, done := d.handleReply(m); done {
				return a, true, nil
			}
		case <-d.timer.C:
			// One message may get lost. After two, a subscriber that never answers may hide that there is no collector.
			d.unanswered++
			if d.unanswered > 1 {
				d.probe = true
			}
			return wire.Ack{}, false, nil
		case status := <-d.link.changes:
			if status != nats.CLOSED {
				d.probe = true // all other workers may be connecting now, too
				return wire.Ack{}, false, nil
			}
			d.timer.Reset(d.refused.Jittered()) // then there is another connection
		case <-stop:
			return wire.Ack{}, false, errAborted
		}
	}
}

// handleReply takes an answer, and reports whether it ends the delivery. An answer to an older message
// will do where it is an acknowledgement, which is cumulative.
func (d *delivery) handleReply(m *nats.Msg) (a wire.Ack, done bool) {
	b := d.out.batch
	a, ours := d.parseReply(m, d.out.msg.Reply, b)
	switch {
	case a.Kind == wire.AckCommitted && !b.End && a.Seq >= b.First:
		return a, true
	case !ours:
		return a, false
	case a.Kind == wire.AckCommitted:
		return a, b.End && a.Seq >= b.Last
	case a.Kind == wire.AckReject:
		d.tries--
		if d.tries <= 0 {
			return a, true
		}
	}
	// Not taken now, rejected and to be tried again, nobody there, or the collector wants what
	// comes before: it gets the oldest that we hold, which is this.
	d.unanswered, d.inDoubt = 0, false
	d.probe = d.probe || a.Kind == 0 || a.Kind == ackRefused
	d.retryAfter(d.refused.Jittered())
	if a.Kind == 0 && time.Since(d.waiting) >= d.refused.Max && d.warnings.due() {
		d.diag.Warn("no collector is listening: keeping the records and retrying", "subject", d.subject)
	}
	return a, false
}

// parseReply understands an answer. ours: it is one to the message in flight, b. The zero Ack stands for
// "no responders".
func (s *Sender) parseReply(m *nats.Msg, reply string, b wire.Batch) (a wire.Ack, ours bool) {
	ours = m.Subject == reply
	if len(m.Data) == 0 && m.Header.Get("Status") == "503" {
		return wire.Ack{}, ours
	}
	a, err := wire.ParseAck(m.Data)
	switch {
	case err == nil && a.Run == s.ring.Info().Identity.Run:
		return a, ours
	case err == nil || !ours: // for another run; or a stream's answer to an older message, which names no batch
		return wire.Ack{}, false
	}
	return s.readStored(m.Data, b)
}

// rateLimit keeps a message that could be repeated for ever to one in 30 seconds.
type rateLimit struct{ last time.Time }

func (n *rateLimit) due() bool {
	now := time.Now()
	if !n.last.IsZero() && now.Sub(n.last) < 30*time.Second {
		return false
	}
	n.last = now
	return true
}
