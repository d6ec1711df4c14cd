package collector

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// A model of the protocol: one run's publisher, a network that loses, duplicates and reorders, and a collector that crashes
// at any point. The publisher and the network are simulated. The decisions are made by the real code: wire.Batch's header,
// its parser, and decide.
//
//	CI=true go test ./pkg/collector -run TestModel
//	go test ./pkg/collector -run ModelRandom -model.sequences 1000000
var (
	modelSequences = flag.Int("model.sequences", long.Or(20_000, 1_000_000), "random sequences that TestModelRandom goes through")
	modelSeed      = flag.Uint64("model.seed", long.Seed(), "seed of TestModelRandom")
	modelRecords   = flag.Int("model.records", 2, "records that TestModelExhaustive has its publisher log; 3 takes minutes")
)

// The state of a seq at the publisher.
const (
	held    = 'h' // in the ring
	acked   = 'a' // released after an acknowledgement
	dropped = 'd' // no room: it used up its seq, and is reported as dropped
	damaged = 'x' // was in the ring, became unreadable, and is reported as dropped from then on
)

type modelMessage struct {
	header string // as on the wire
	seqs   []uint64
}

type model struct {
	limits limits

	// The publisher.
	states   []byte // by seq-1
	inFlight []modelMessage
	closed   bool // no more records; when all are acknowledged, the end is sent
	endAcked bool // the end is acknowledged

	toCollector []modelMessage
	toPublisher []wire.Ack

	// The collector.
	log                []uint64 // what is in the file, committed or not
	pending, committed progress
	committedLen       int // len(log) at the last commit
	answers            []wire.Ack
	checkpoints        []snapshot // earlier checkpoints, for a power cut

	faults faults
	stale  bool // batches from before some damage may be in flight
}

type snapshot struct {
	committed    progress
	committedLen int
}

// faults counts the faults that have happened or, as a limit, those that may happen.
type faults struct{ crashes, damages, powerCuts, rebuilds int }

type limits struct {
	faults
	records, batch, window, net int
}

func newModel(l limits) *model { return &model{limits: l} }

func (m *model) clone() *model {
	c := *m
	c.states = slices.Clone(m.states)
	c.inFlight = slices.Clone(m.inFlight)
	c.toCollector = slices.Clone(m.toCollector)
	c.toPublisher = slices.Clone(m.toPublisher)
	c.log = slices.Clone(m.log)
	c.answers = slices.Clone(m.answers)
	c.checkpoints = slices.Clone(m.checkpoints)
	return &c
}

// key identifies a state. It ignores the order of the messages in flight, because any of them may arrive next.
func (m *model) key() string {
	slices.SortFunc(m.toCollector, func(a, b modelMessage) int { return strings.Compare(a.header, b.header) })
	slices.SortFunc(m.toPublisher, func(a, b wire.Ack) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Seq, b.Seq))
	})
	var b strings.Builder
	fmt.Fprintf(&b, "%s %t%t %v %v %v %d %v %v|", m.states, m.closed, m.endAcked, m.log, m.pending, m.committed, m.committedLen, m.faults, m.checkpoints)
	for _, list := range [][]modelMessage{m.inFlight, m.toCollector} {
		for _, x := range list {
			b.WriteString(x.header)
			b.WriteByte(';')
		}
		b.WriteByte('|')
	}
	fmt.Fprint(&b, m.toPublisher, m.answers)
	return b.String()
}

// A step is one possible event, applied to the i-th message, record or checkpoint.
type step struct {
	name  string
	index int
	do    func(m *model, i int) error
}

func (s step) String() string { return fmt.Sprint(s.name, " ", s.index) }

// steps returns all events that can happen next.
func (m *model) steps() []step {
	s := make([]step, 0, 32)
	add := func(ok bool, name string, i int, do func(m *model, i int) error) {
		if ok {
			s = append(s, step{name, i, do})
		}
	}
	l, f := m.limits, m.faults
	room := len(m.toCollector) < l.net
	more := !m.closed && len(m.states) < l.records
	seq := len(m.states) + 1
	add(more, "log", seq, func(m *model, _ int) error { m.states = append(m.states, held); return nil })
	add(more, "drop", seq, func(m *model, _ int) error { m.states = append(m.states, dropped); return nil })
	add(!m.closed, "close", seq, func(m *model, _ int) error { m.closed = true; return nil })
	if _, ok := m.next(1); ok && room {
		for size := 1; size <= l.batch; size++ {
			add(true, "send", size, func(m *model, size int) error {
				if x, ok := m.next(size); ok {
					m.inFlight = append(m.inFlight, x)
					m.send(x)
				}
				return nil
			})
		}
	}
	for i := range m.inFlight {
		add(room, "resend", i, func(m *model, i int) error { m.send(m.inFlight[i]); return nil })
	}
	for i := range m.toCollector {
		add(true, "deliver", i, func(m *model, i int) error { return m.deliver(m.toCollector[i]) })
		add(true, "lose", i, func(m *model, i int) error { m.toCollector = slices.Delete(m.toCollector, i, i+1); return nil })
	}
	for i := range m.toPublisher {
		add(true, "answer", i, func(m *model, i int) error { return m.deliverAck(m.toPublisher[i]) })
		add(true, "lose answer", i, func(m *model, i int) error { m.toPublisher = slices.Delete(m.toPublisher, i, i+1); return nil })
	}
	add(len(m.answers) > 0 && len(m.toPublisher)+len(m.answers) <= l.net, "commit", 0, (*model).commit)
	add(f.crashes < l.crashes, "crash", 0, func(m *model, _ int) error { m.faults.crashes++; return m.crash() })
	add(f.rebuilds < l.rebuilds, "lose the journal", 0, func(m *model, _ int) error { m.faults.rebuilds++; return m.rebuild() })
	for i := range m.checkpoints {
		add(f.powerCuts < l.powerCuts, "power cut to", i, func(m *model, i int) error { m.faults.powerCuts++; return m.powerCut(i) })
	}
	for i, fate := range m.states {
		add(fate == held && f.damages < l.damages, "damage", i+1, func(m *model, seq int) error {
			// The owner is dead. The process that drains its buffer cannot read this record, and rebatches the rest.
			m.faults.damages++
			m.states[seq-1] = damaged
			m.inFlight = nil
			m.stale = true
			return nil
		})
	}
	return s
}

// next returns the publisher's next batch of at most size lines: the records that it holds after those in flight.
func (m *model) next(size int) (modelMessage, bool) {
	if len(m.inFlight) >= m.limits.window || m.endAcked {
		return modelMessage{}, false
	}
	after := uint64(0)
	if n := len(m.inFlight); n > 0 {
		seqs := m.inFlight[n-1].seqs
		if len(seqs) == 0 {
			return modelMessage{}, false // the end is in flight
		}
		after = seqs[len(seqs)-1]
	}
	b := wire.Batch{Run: "r"}
	var x modelMessage
	drops := uint64(0)
	for i, f := range m.states {
		seq := uint64(i + 1)
		switch {
		case f == dropped || f == damaged:
			drops++
		case f == held:
			if b.Oldest == 0 {
				b.Oldest = seq
			}
			if seq > after && len(x.seqs) < size {
				x.seqs = append(x.seqs, seq)
				b.Last, b.Dropped = seq, drops
			}
		}
	}
	switch {
	case len(x.seqs) > 0:
		b.First, b.Count = x.seqs[0], len(x.seqs)
	case m.closed && b.Oldest == 0 && len(m.inFlight) == 0 && size == 1:
		n := uint64(len(m.states))
		b = wire.Batch{Run: "r", First: n + 1, Last: n, Oldest: n + 1, Dropped: drops, End: true}
	default:
		return x, false
	}
	x.header = string(b.AppendHeader(nil))
	return x, true
}

// send puts a message in flight. Such a message may arrive any number of times, so one copy represents all.
func (m *model) send(x modelMessage) {
	if !slices.ContainsFunc(m.toCollector, func(o modelMessage) bool { return o.header == x.header }) {
		m.toCollector = append(m.toCollector, x)
	}
}

func (m *model) respond(a wire.Ack) {
	if !slices.Contains(m.answers, a) {
		m.answers = append(m.answers, a)
	}
}

// deliver gives a message to the collector.
func (m *model) deliver(x modelMessage) error {
	b, err := wire.ParseBatch(x.header)
	if err != nil {
		return err
	}
	after := func(seq uint64) []uint64 {
		n, _ := slices.BinarySearch(x.seqs, seq+1)
		return x.seqs[n:]
	}
	v := decide(m.pending, b, func(seq uint64) int { return len(after(seq)) })
	switch v.action {
	case actionReject:
		if !m.stale {
			return fmt.Errorf("%s rejected after %+v: %w", x.header, m.pending, v.err)
		}
	case actionRequestOlder:
		m.respond(wire.Ack{Kind: wire.AckResend, Seq: m.pending.lastSeq + 1})
	case actionDuplicate:
		m.respond(wire.Ack{Kind: wire.AckCommitted, Seq: m.pending.lastSeq})
	case actionWrite:
		m.log = append(m.log, after(v.writtenUpTo)...)
		m.pending = v.next
		m.respond(wire.Ack{Kind: wire.AckCommitted, Seq: m.pending.lastSeq})
	}
	return m.check()
}

func (m *model) commit(int) error {
	if m.committed != m.pending {
		if m.limits.powerCuts > m.faults.powerCuts {
			m.checkpoints = append(m.checkpoints, snapshot{m.committed, m.committedLen})
		}
		m.committed, m.committedLen = m.pending, len(m.log)
	}
	for _, a := range m.answers {
		if !slices.Contains(m.toPublisher, a) {
			m.toPublisher = append(m.toPublisher, a)
		}
	}
	m.answers = nil
	return nil
}

func (m *model) crash() error {
	m.pending, m.log, m.answers = m.committed, m.log[:m.committedLen], nil
	return m.check()
}

// powerCut simulates a power cut without fsync: the journal and the file go back to an earlier checkpoint.
func (m *model) powerCut(i int) error {
	s := m.checkpoints[i]
	m.checkpoints = m.checkpoints[:i]
	m.committed, m.committedLen = s.committed, s.committedLen
	return m.crash()
}

// rebuild simulates a crash that leaves the journal unreadable: the run table is rebuilt from the file.
func (m *model) rebuild() error {
	m.log, m.answers, m.checkpoints = m.log[:m.committedLen], nil, nil
	m.committed = progress{}
	if n := len(m.log); n > 0 {
		m.committed = progress{lastSeq: m.log[n-1], mayHaveRecordsElsewhere: true}
	}
	m.pending = m.committed
	return m.check()
}

// deliverAck delivers the collector's reply to the publisher.
func (m *model) deliverAck(a wire.Ack) error {
	if a.Kind == wire.AckResend {
		m.inFlight = nil // rebatch from the oldest record
		return nil
	}
	for i := range m.states[:min(a.Seq, uint64(len(m.states)))] {
		if m.states[i] == held {
			m.states[i] = acked
		}
	}
	for len(m.inFlight) > 0 {
		b, err := wire.ParseBatch(m.inFlight[0].header)
		if err != nil {
			return err
		}
		if b.Last > a.Seq {
			break
		}
		m.endAcked = m.endAcked || b.End
		m.inFlight = m.inFlight[1:]
	}
	return m.check()
}

// check verifies the invariants that hold in every state.
func (m *model) check() error {
	for i := 1; i < len(m.log); i++ {
		if m.log[i] <= m.log[i-1] {
			return fmt.Errorf("twice or out of order: %v", m.log)
		}
	}
	for _, seq := range m.log {
		if m.states[seq-1] == dropped {
			return fmt.Errorf("%d was dropped and is in the log", seq)
		}
	}
	p := m.pending
	if m.faults.rebuilds > 0 { // the drops and losses from before a rebuild are unknown
		if p.WrittenOf(p.lastSeq) > p.lastSeq {
			return fmt.Errorf("%+v means %d written", p, p.WrittenOf(p.lastSeq))
		}
	} else if p.WrittenOf(p.lastSeq) != uint64(len(m.log)) {
		return fmt.Errorf("%+v means %d written, the log has %d", p, p.WrittenOf(p.lastSeq), len(m.log))
	}
	if len(m.log) > 0 && m.log[len(m.log)-1] > p.lastSeq {
		return fmt.Errorf("last is %d, the log has %v", p.lastSeq, m.log)
	}
	if m.faults.powerCuts+m.faults.rebuilds == 0 && p.Lost > 0 {
		return fmt.Errorf("lost without a cause: %+v", p)
	}
	if m.faults.damages+m.faults.rebuilds == 0 && p.Excess > 0 {
		return fmt.Errorf("excess without a cause: %+v", p)
	}
	if m.faults.powerCuts == 0 {
		for i, f := range m.states {
			// Every acknowledged record is committed.
			if f == acked && !slices.Contains(m.log[:m.committedLen], uint64(i+1)) {
				return fmt.Errorf("%d was released and is not committed: %v", i+1, m.log[:m.committedLen])
			}
		}
	}
	return nil
}

// finish runs to completion without further faults, and checks the log.
func (m *model) finish() error {
	m.closed, m.stale = true, true // messages in flight may be from before some damage
	m.limits.net = 1 << 20
	for tries := 0; !m.endAcked; tries++ {
		if tries > 100+10*len(m.states) {
			return errors.New("the publisher never gets rid of its records")
		}
		for _, x := range m.toCollector {
			if err := m.deliver(x); err != nil {
				return err
			}
		}
		m.toCollector = nil
		if err := m.commit(0); err != nil {
			return err
		}
		for _, a := range m.toPublisher {
			if err := m.deliverAck(a); err != nil {
				return err
			}
		}
		m.toPublisher = nil
		m.stale = false
		if x, ok := m.next(m.limits.batch); ok {
			m.inFlight = append(m.inFlight, x)
		} else if x, ok := m.next(1); ok {
			m.inFlight = append(m.inFlight, x)
		}
		m.toCollector = append(m.toCollector, m.inFlight...)
	}
	p := m.committed
	known := m.states
	if m.faults.powerCuts+m.faults.rebuilds == 0 {
		if p.lastSeq != uint64(len(m.states)) {
			return fmt.Errorf("the end is missing: %+v of %s", p, m.states)
		}
	} else {
		// The disk may have lost the last records, and no publisher is left to resend or report them.
		known = m.states[:p.lastSeq]
	}
	if m.faults.rebuilds > 0 {
		return m.check()
	}
	var drops, both, lost uint64
	for i, f := range known {
		in := slices.Contains(m.log, uint64(i+1))
		switch f {
		case dropped:
			drops++
		case damaged:
			drops++
			if in {
				both++
			}
		default:
			if !in {
				lost++
			}
		}
	}
	switch {
	case lost > 0 && m.faults.powerCuts == 0:
		return fmt.Errorf("lost: log %v of %s", m.log, m.states)
	case !p.ended:
		// An older acknowledgement was mistaken for that of the end, and the end was lost. The log's records are not
		// affected.
	case p.Dropped != drops || p.Lost+both != lost+p.Excess:
		return fmt.Errorf("accounts: %+v, but %d dropped, %d lost, %d of the dropped written: log %v of %s", p, drops, lost, both, m.log, m.states)
	}
	return nil
}
