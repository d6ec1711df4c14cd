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
	next       func() (Result, bool) // returns an empty Result if no record is available now
	err        error                 // why it ended
	ended      bool
	external   bool      // its runs cannot continue in another feed
	nextPollAt time.Time // when to poll it again after it had no record

	head    Result // the next record; Line is nil if there is none
	trailer jsonline.TrailerScanner
	pending map[string]*seqQueue // by run, the seqs that the prescan found and that are not yet emitted
	// The values of merger.logicalClock when head was read, and when a new poll of the feed last found nothing.
	readTick, emptyTick uint64

	arrivals    *arrivals // nil unless it follows a remote source
	headKnownAt time.Time // a time by which head had reached this machine; zero until it is needed
}

// A merger emits the oldest of its feeds' heads, unless that would overtake an earlier record of the same run. Timestamps
// cannot decide that: a program may log any time, and a log is in commit order.
type merger struct {
	feeds        []*feed
	logicalClock uint64
	// lastFeedByRun holds the feed of each run's latest record. It helps to order records that were written after the prescan.
	lastFeedByRun map[string]*feed
}

// merge reads several sources as one log. It reads each twice; the first pass, the prescan, finds which records it holds.
func merge(ctx context.Context, sources []Source, req Request, out resultSink) error {
	m := &merger{lastFeedByRun: map[string]*feed{}}
	for _, s := range sources {
		pending, err := s.prescan(ctx, req)
		if err != nil && (out.wait == nil || !errors.Is(err, ErrNoLog)) {
			return err
		}
		f := &feed{pending: pending, external: s.external}
		if s.isRemote() && out.wait != nil {
			f.arrivals = new(arrivals)
		}
		var stop func()
		f.next, stop = iter.Pull(func(yield func(Result) bool) { f.err = s.walk(ctx, req, f.sink(yield, out)) })
		defer stop()
		m.feeds = append(m.feeds, f)
	}
	tail := &tailBuffer{limit: max(0, req.Last), show: out.show}
	seen := newSeenSet(0)
	for show := seen.withDedupe(tail.add); ; {
		if err := m.drain(show, tail); err != nil {
			return err
		}
		if err := tail.flush(); err != nil || !slices.ContainsFunc(m.feeds, func(f *feed) bool { return !f.ended }) {
			return err
		}
		seen.limit = maxTrackedRuns
		if err := out.wait(pollEvery); err != nil {
			return err
		}
	}
}

// sink returns a sink that yields a walk's records and pauses to the merger.
func (f *feed) sink(yield func(Result) bool, merged resultSink) resultSink {
	out := resultSink{skipped: merged.skipped, serial: true, arrivals: f.arrivals, show: func(found Result) error {
		if !yield(found) {
			return errStop
		}
		return nil
	}}
	if merged.wait != nil {
		out.wait = func(d time.Duration) error {
			f.nextPollAt = time.Now().Add(d)
			return out.show(Result{})
		}
	}
	return out
}

// drain shows records until no feed has one.
func (m *merger) drain(show func(Result) error, tail *tailBuffer) error {
	for {
		for _, f := range m.feeds {
			if err := m.fill(f, tail.show); err != nil {
				return err
			}
		}
		f, again := m.choose()
		if again {
			continue
		} else if f == nil {
			return nil
		}
		m.markEmitted(f)
		if len(tail.held)/len(m.feeds) > tail.limit+maxHeld {
			if err := tail.flush(); err != nil { // the logs grow too fast ever to pause
				return err
			}
		}
		if err := show(f.head); err != nil {
			return err
		}
		f.head = Result{}
	}
}

// fill reads a feed's next head, if one is available now.
func (m *merger) fill(f *feed, showNote func(Result) error) error {
	for f.head.Line == nil && !f.ended && f.isDue() {
		fresh := !f.nextPollAt.IsZero()
		f.nextPollAt = time.Time{}
		found, more := f.next()
		m.logicalClock++
		switch {
		case !more:
			f.ended = true
			return f.err
		case found.Notice != "":
			if err := showNote(found); err != nil {
				return err
			}
		case found.Line != nil:
			f.head = found
			f.readTick = m.logicalClock
			f.headKnownAt = time.Time{}
			if !f.trailer.Scan(found.Line) {
				f.trailer = jsonline.TrailerScanner{}
			}
		case fresh:
			f.emptyTick = m.logicalClock
		}
	}
	return nil
}

// isDue reports whether the feed may be polled now.
func (f *feed) isDue() bool { return f.nextPollAt.IsZero() || !time.Now().Before(f.nextPollAt) }

// mayLag reports whether the feed has not reached its end since another feed's head was read.
func (f *feed) mayLag(other *feed) bool {
	switch {
	case f.arrivals == nil:
		return f.emptyTick < other.readTick
	case other.arrivals != nil:
		other.headKnownAt = other.arrivals.record
	case other.headKnownAt.IsZero():
		other.headKnownAt = time.Now()
	}
	return f.arrivals.end.Before(other.headKnownAt)
}

// pollNow makes the next fill find out whether the feed has more.
func (f *feed) pollNow() {
	f.nextPollAt = time.Now()
	if f.arrivals != nil {
		f.arrivals.awaited = true
	}
}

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
		} else if other.head.Line == nil && other.mayLag(f) {
			other.pollNow()
			return nil, true
		}
	}
	if best == nil { // the logs contradict each other, or a file was deleted since the prescan
		best = oldest
	}
	return best, false
}

func (f *feed) olderThan(g *feed) bool {
	if f.head.FailsPrefilter || g.head.FailsPrefilter { // it may have no time, and must not hold back a match
		return !g.head.FailsPrefilter
	}
	const end = len(jsonline.HeadOpen) + jsonline.TimeLen
	return bytes.Compare(f.head.Line[:end], g.head.Line[:end]) < 0
}

// blocker returns a feed that has, or may have, an earlier record of the run of f's head.
func (m *merger) blocker(f *feed) *feed {
	if f.external {
		return nil
	}
	for _, other := range m.feeds {
		if other == f || other.ended {
			continue
		}
		if q := other.pending[string(f.trailer.Run)]; q != nil && q.first < f.trailer.Seq {
			return other
		}
	}
	if f.pending[string(f.trailer.Run)] != nil || f.trailer.Seq <= 1 {
		return nil
	}
	// A run moves to another log only after its earlier records are committed. So they have been seen once the other log has
	// been read to its end.
	from := m.lastFeedByRun[string(f.trailer.Run)]
	for _, other := range m.feeds {
		if other.external {
			continue
		}
		sameRun := other.head.Line != nil && bytes.Equal(other.trailer.Run, f.trailer.Run)
		if sameRun && other.trailer.Seq < f.trailer.Seq {
			return other
		}
		mayHaveRun := from == nil || from == other
		notCaughtUp := !other.ended && other.mayLag(f)
		if mayHaveRun && !sameRun && notCaughtUp {
			return other
		}
	}
	return nil
}

// markEmitted records that f's head is being emitted.
func (m *merger) markEmitted(f *feed) {
	run := f.trailer.Run
	if q := f.pending[string(run)]; q != nil && !q.dropThrough(f.trailer.Seq) {
		delete(f.pending, string(run))
	}
	if m.lastFeedByRun[string(run)] != f {
		if len(m.lastFeedByRun) >= maxTrackedRuns {
			clear(m.lastFeedByRun)
		}
		m.lastFeedByRun[string(run)] = f
	}
}

// maxHeld bounds, per feed, the context and live records that a tailBuffer holds.
const maxHeld = 100_000

// tailBuffer keeps the last matches of the merged log. Each feed supplies up to that many.
type tailBuffer struct {
	limit int // how many matches to keep; 0 passes everything through
	show  func(Result) error
	held  []Result
}

func (b *tailBuffer) add(f Result) error {
	if b.limit == 0 {
		return b.show(f)
	}
	f.Line = bytes.Clone(f.Line)
	b.held = append(b.held, f)
	return nil
}

// flush shows the last matches with their context, and passes later records through.
func (b *tailBuffer) flush() error {
	from := len(b.held)
	for ; from > 0; from-- {
		// Once there are enough matches, go back only through the context of the oldest.
		if b.limit <= 0 && (b.held[from-1].Match || b.held[from].AfterGap) {
			break
		}
		if b.held[from-1].Match {
			b.limit--
		}
	}
	held := b.held[from:]
	b.held = nil
	b.limit = 0
	for i, f := range held {
		f.AfterGap = f.AfterGap && i > 0
		if err := b.show(f); err != nil {
			return err
		}
	}
	return nil
}

// prescan returns the seqs of the records that a request finds in the source now, by run.
func (s Source) prescan(ctx context.Context, req Request) (map[string]*seqQueue, error) {
	runs := map[string]*seqQueue{}
	if s.external { // no other source has its runs
		return runs, nil
	}
	var tail jsonline.TrailerScanner
	req.skipValidation = true
	req.trailersOnly = true
	err := s.walk(ctx, req, resultSink{skipped: new(skipCounts), show: func(f Result) error {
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
		q.first = max(q.first, before+distance)
		q.holes = q.holes[n+m:]
	}
	return q.first <= q.last
}
