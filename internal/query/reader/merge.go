package reader

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"iter"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A feed is one source of a merge, suspended at a record.
type feed struct {
	next    func() (Found, bool) // returns an empty Found if no record is available now
	err     error                // why it ended
	ended   bool
	foreign bool      // its runs cannot continue in another feed
	due     time.Time // when to poll it again after it had no record

	head  Found // the next record; Line is nil if there is none
	tail  jsonline.TailScanner
	ahead map[string]*seqQueue // by run, the seqs that the survey found and that are not yet emitted
	// The values of merger.count when head was read, and when a new poll of the feed last found nothing.
	readAt, emptyAt uint64
}

// A merger emits the oldest of its feeds' heads, unless that would overtake an earlier record of the same run. Timestamps
// cannot decide that: a program may log any time, and a log is in commit order.
type merger struct {
	feeds []*feed
	count uint64
	// lastFrom holds the feed of each run's latest record. It helps to order records that were written after the survey.
	lastFrom map[string]*feed
}

// merge reads several sources as one log. It reads each twice; the first pass, the survey, finds which records it holds.
func merge(ctx context.Context, sources []Source, req Request, out output) error {
	m := &merger{lastFrom: map[string]*feed{}}
	for _, s := range sources {
		ahead, err := s.survey(ctx, req)
		if err != nil && (out.wait == nil || !errors.Is(err, ErrNoLog)) {
			return err
		}
		f := &feed{ahead: ahead, foreign: s.foreign}
		var stop func()
		f.next, stop = iter.Pull(func(yield func(Found) bool) { f.err = s.walk(ctx, req, f.output(yield, out)) })
		defer stop()
		m.feeds = append(m.feeds, f)
	}
	newest, seen := &newest{last: max(0, req.Last), show: out.show}, newSeen(0)
	for show := seen.once(newest.add); ; {
		if err := m.drain(show, newest); err != nil {
			return err
		}
		if err := newest.flush(); err != nil || !slices.ContainsFunc(m.feeds, func(f *feed) bool { return !f.ended }) {
			return err
		}
		seen.limit = maxFollowed
		if err := out.wait(pollEvery); err != nil {
			return err
		}
	}
}

// output returns an output that yields a walk's records and pauses to the merger.
func (f *feed) output(yield func(Found) bool, merged output) output {
	out := output{skipped: merged.skipped, oneProcessor: true, show: func(found Found) error {
		if !yield(found) {
			return errEnough
		}
		return nil
	}}
	if merged.wait != nil {
		out.wait = func(d time.Duration) error {
			f.due = time.Now().Add(d)
			return out.show(Found{})
		}
	}
	return out
}

// drain shows records until no feed has one.
func (m *merger) drain(show func(Found) error, newest *newest) error {
	for {
		for _, f := range m.feeds {
			if err := m.fill(f, newest.show); err != nil {
				return err
			}
		}
		f, again := m.choose()
		if again {
			continue
		} else if f == nil {
			return nil
		}
		m.take(f)
		if len(newest.held)/len(m.feeds) > newest.last+maxHeld {
			if err := newest.flush(); err != nil { // the logs grow too fast ever to pause
				return err
			}
		}
		if err := show(f.head); err != nil {
			return err
		}
		f.head = Found{}
	}
}

// fill reads a feed's next head, if one is available now.
func (m *merger) fill(f *feed, note func(Found) error) error {
	for f.head.Line == nil && !f.ended && f.isDue() {
		fresh := !f.due.IsZero()
		f.due = time.Time{}
		found, more := f.next()
		m.count++
		switch {
		case !more:
			f.ended = true
			return f.err
		case found.Missed != "":
			if err := note(found); err != nil {
				return err
			}
		case found.Line != nil:
			f.head, f.readAt = found, m.count
			if !f.tail.Scan(found.Line) {
				f.tail = jsonline.TailScanner{}
			}
		case fresh:
			f.emptyAt = m.count
		}
	}
	return nil
}

// isDue reports whether the feed may be polled now.
func (f *feed) isDue() bool { return f.due.IsZero() || !time.Now().Before(f.due) }

// choose returns the feed whose head is next, or nil if no feed has a head. again means that a feed must be polled before it
// can choose.
func (m *merger) choose() (best *feed, again bool) {
	var oldest *feed
	for _, f := range m.feeds {
		if f.head.Line == nil {
			continue
		}
		if oldest == nil || f.olderThan(oldest) {
			oldest = f
		}
		if best != nil && !f.olderThan(best) {
			continue
		}
		if other := m.blocker(f); other == nil {
			best = f
		} else if other.head.Line == nil && other.emptyAt < f.readAt {
			other.due = time.Now()
			return nil, true
		}
	}
	if best == nil { // the logs contradict each other, or a file was deleted since the survey
		best = oldest
	}
	return best, false
}

func (f *feed) olderThan(g *feed) bool {
	const end = len(jsonline.HeadOpen) + jsonline.TimeLen
	return bytes.Compare(f.head.Line[:end], g.head.Line[:end]) < 0
}

// blocker returns a feed that has, or may have, an earlier record of the run of f's head.
func (m *merger) blocker(f *feed) *feed {
	if f.foreign {
		return nil
	}
	for _, other := range m.feeds {
		if other == f || other.ended {
			continue
		}
		if q := other.ahead[string(f.tail.Run)]; q != nil && q.first < f.tail.Seq {
			return other
		}
	}
	if f.ahead[string(f.tail.Run)] != nil || f.tail.Seq <= 1 {
		return nil
	}
	// A run moves to another log only after its earlier records are committed. So they have been seen once the other log has
	// been read to its end.
	from := m.lastFrom[string(f.tail.Run)]
	for _, other := range m.feeds {
		if other.foreign {
			continue
		}
		sameRun := other.head.Line != nil && bytes.Equal(other.tail.Run, f.tail.Run)
		if sameRun && other.tail.Seq < f.tail.Seq {
			return other
		}
		mayHaveRun := from == nil || from == other
		notCaughtUp := !other.ended && other.emptyAt < f.readAt // it has not reached its end since f's head was read
		if mayHaveRun && !sameRun && notCaughtUp {
			return other
		}
	}
	return nil
}

// take records that f's head is being emitted.
func (m *merger) take(f *feed) {
	run := f.tail.Run
	if q := f.ahead[string(run)]; q != nil && !q.dropThrough(f.tail.Seq) {
		delete(f.ahead, string(run))
	}
	if m.lastFrom[string(run)] != f {
		if len(m.lastFrom) >= maxFollowed {
			clear(m.lastFrom)
		}
		m.lastFrom[string(run)] = f
	}
}

// maxHeld bounds, per feed, the context and live records that newest buffers.
const maxHeld = 100_000

// newest keeps the last matches of the merged log. Each feed supplies up to that many.
type newest struct {
	last int // how many matches to keep; 0 passes everything through
	show func(Found) error
	held []Found
}

func (n *newest) add(f Found) error {
	if n.last == 0 {
		return n.show(f)
	}
	f.Line = bytes.Clone(f.Line)
	n.held = append(n.held, f)
	return nil
}

// flush shows the last matches with their context, and passes later records through.
func (n *newest) flush() error {
	from := len(n.held)
	for ; from > 0; from-- {
		// Once there are enough matches, go back only through the context of the oldest.
		if n.last <= 0 && (n.held[from-1].Match || n.held[from].Apart) {
			break
		}
		if n.held[from-1].Match {
			n.last--
		}
	}
	held := n.held[from:]
	n.held, n.last = nil, 0
	for i, f := range held {
		f.Apart = f.Apart && i > 0
		if err := n.show(f); err != nil {
			return err
		}
	}
	return nil
}

// survey returns the seqs of the records that a request finds in the source now, by run.
func (s Source) survey(ctx context.Context, req Request) (map[string]*seqQueue, error) {
	runs := map[string]*seqQueue{}
	if s.foreign { // no other source has its runs
		return runs, nil
	}
	var tail jsonline.TailScanner
	req.unchecked = true
	err := s.walk(ctx, req, output{skipped: new(skipped), show: func(f Found) error {
		if !tail.Scan(f.Line) {
			return nil
		}
		if q := runs[string(tail.Run)]; q != nil {
			q.push(tail.Seq)
		} else {
			runs[string(tail.Run)] = &seqQueue{first: tail.Seq, last: tail.Seq}
		}
		return nil
	}})
	return runs, err
}

// A seqQueue holds increasing seqs. Consecutive ones take no memory.
type seqQueue struct {
	first, last uint64
	holes       []byte // pairs of varints: the seq before a hole, and the distance to the next
}

func (q *seqQueue) push(seq uint64) {
	if seq > q.last+1 {
		q.holes = binary.AppendUvarint(binary.AppendUvarint(q.holes, q.last), seq-q.last)
	}
	q.last = max(q.last, seq)
}

// dropThrough removes the seqs up to and including seq, and reports whether any are left.
func (q *seqQueue) dropThrough(seq uint64) bool {
	q.first = max(q.first, seq+1)
	for len(q.holes) > 0 {
		before, n := binary.Uvarint(q.holes)
		if before >= q.first {
			break
		}
		distance, m := binary.Uvarint(q.holes[n:])
		q.first, q.holes = max(q.first, before+distance), q.holes[n+m:]
	}
	return q.first <= q.last
}
