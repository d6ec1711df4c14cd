package merge

import (
	"bytes"
	"context"
	"iter"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/emit"
	"github.com/logbraid/logbraid/internal/query/source"
)

// A feed is one source of a merge, suspended at a record.
type feed struct {
	target     source.Target
	index      int                          // in merger.feeds
	ahead      []source.Result              // from next, and not yet taken
	next       func() (source.Result, bool) // returns an empty Result if no record is available now
	yield      func(source.Result) bool     // the other end of next
	err        error                        // why it ended
	ended      bool
	external   bool      // its runs cannot continue in another feed
	nextPollAt time.Time // when to poll it again after it had no record

	head    source.Result // the next record; Line is nil if there is none
	trailer jsonline.TrailerScanner
	pending map[string]*seqQueue // by run, the seqs that the prescan found and that are not yet emitted
	// The values of merger.logicalClock when head was read, and when a new poll of the feed last found nothing.
	readTick, emptyTick uint64

	arrivals    source.Arrivals
	headKnownAt time.Time // a time by which head had reached this machine; zero until it is needed
}

// A merger emits the oldest of its feeds' heads, unless that would overtake an earlier record of the same run. Timestamps
// cannot decide that: a program may log any time, and a log is in commit order.
type merger struct {
	feeds        []*feed
	logicalClock uint64
	textAsExport bool // see mayHaveExport
	// lastFeedByRun holds the feed of each run's latest record. It helps to order records that were written after the prescan.
	lastFeedByRun map[string]*feed
}

// byTime reads several sources as one log. It first needs to know which records each holds. Unless readAhead finds that out, it
// takes a pass of its own, the prescan.
func byTime(ctx context.Context, targets []source.Target, req source.Request, out source.Sink) error {
	req.Progress = oneAtATime(req.Progress)
	var feeds []*feed
	for i, t := range targets {
		feeds = append(feeds, &feed{target: t, index: i, external: t.Source.Describe().External})
	}
	following := out.Wait != nil
	// A follower's reads do not end, so they cannot replace the prescan. A tail moves as the log grows, so a prescan after the
	// read would miss its oldest records.
	if following || req.Last > 0 {
		if err := prescanAll(ctx, feeds, req, following); err != nil {
			return err
		}
	}
	for i, read := range source.StartAll(ctx, targets, req, func(i int) source.Sink { return feeds[i].sink(out) }) {
		f := feeds[i]
		var stop func()
		f.next, stop = iter.Pull(func(yield func(source.Result) bool) {
			f.yield = yield
			f.err = read()
		})
		defer stop()
	}
	if !following {
		for _, f := range feeds {
			if err := f.readAhead(out.Skipped); err != nil {
				return err
			}
		}
	}
	if err := prescanAll(ctx, feeds, req, following); err != nil {
		return err
	}
	m := &merger{feeds: feeds, textAsExport: mayHaveExport(targets), lastFeedByRun: map[string]*feed{}}
	req.Last = max(0, req.Last) // for a negative one, the sources omit their existing records
	tail := emit.NewTailBuffer(req, len(feeds), out.Show)
	show := tail.AddFrom
	if following && req.Last > 0 {
		show = withEarlyFlush(tail, req.Last, len(feeds))
	}
	for {
		if err := m.drain(show, out.Show); err != nil {
			return err
		}
		if err := tail.Flush(); err != nil || !slices.ContainsFunc(m.feeds, func(f *feed) bool { return !f.ended }) {
			return err
		}
		if err := out.Wait(source.PollEvery); err != nil {
			return err
		}
	}
}

// sink returns a sink that yields a walk's records and pauses to the merger.
func (f *feed) sink(merged source.Sink) source.Sink {
	out := source.Sink{Skipped: merged.Skipped, Serial: true, Show: func(found source.Result) error {
		if !f.yield(found) {
			return source.ErrStop
		}
		return nil
	}}
	if merged.Wait != nil {
		out.Arrivals = &f.arrivals
		out.Wait = func(d time.Duration) error {
			f.nextPollAt = time.Now().Add(d)
			return out.Show(source.Result{})
		}
	}
	return out
}

// drain shows records until no feed has one.
func (m *merger) drain(show func(feed int, f source.Result) error, showNote func(source.Result) error) error {
	for {
		for _, f := range m.feeds {
			if err := m.fill(f, showNote); err != nil {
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
		if err := show(f.index, f.head); err != nil {
			return err
		}
		f.head = source.Result{}
	}
}

// fill reads a feed's next head, if one is available now.
func (m *merger) fill(f *feed, showNote func(source.Result) error) error {
	for f.head.Line == nil && !f.ended && f.isDue() {
		fresh := !f.nextPollAt.IsZero()
		f.nextPollAt = time.Time{}
		found, more := f.take()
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
			f.head.FromText = found.FromText && !m.textAsExport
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
	case f.arrivals.Down:
		return false
	case !f.arrivals.Reported:
		return f.emptyTick < other.readTick
	case other.arrivals.Reported:
		other.headKnownAt = other.arrivals.Record
	case other.headKnownAt.IsZero():
		other.headKnownAt = time.Now()
	}
	return f.arrivals.End.Before(other.headKnownAt)
}

// pollNow makes the next fill find out whether the feed has more.
func (f *feed) pollNow() {
	f.nextPollAt = time.Now()
	f.arrivals.Awaited = true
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
	if f.external || source.HasExternalRun(&f.trailer.Trailer) { // in another export, that run may be another text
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
		if len(m.lastFeedByRun) >= emit.MaxTrackedRuns {
			clear(m.lastFeedByRun)
		}
		m.lastFeedByRun[string(run)] = f
	}
}

// maxHeld bounds, per feed, the context and live records that a follower reads before it shows its tail.
const maxHeld = 100_000

// withEarlyFlush returns tail.AddFrom for a follower, whose logs may grow too fast ever to pause.
func withEarlyFlush(tail *emit.TailBuffer, last, feeds int) func(feed int, f source.Result) error {
	added := 0
	return func(feed int, f source.Result) error {
		added++
		if added/feeds-maxHeld == last {
			if err := tail.Flush(); err != nil {
				return err
			}
		}
		return tail.AddFrom(feed, f)
	}
}
