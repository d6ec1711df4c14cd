package reader

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/timeindex"
)

// A position is the beginning of a line in a list of parts.
type position struct {
	part   int
	offset int64 // in its text; -1: its end, wherever that is
}

func (p position) before(q position) bool {
	return p.part < q.part || p.part == q.part && uint64(p.offset) < uint64(q.offset)
}

// A span is a stretch of a log.
type span struct {
	all      []part
	from, to position
	skipper  skipper
}

func wholeOf(all []part) span { return span{all: all, to: position{len(all) - 1, -1}} }

// advance moves the beginning to a position, as far as that is within the span.
func (s *span) advance(to position) {
	if s.to.before(to) {
		to = s.to
	}
	if s.from.before(to) {
		s.from = to
	}
}

// locate finds the span that holds the records that are asked for, without reading much of what stands before them.
func (r *reader) locate(ctx context.Context, all []part) (s span, err error) {
	if r.Job == "" {
		return r.narrow(ctx, wholeOf(all))
	}
	scope, err := r.source.findJob(ctx, all, r.Job)
	if err != nil {
		return s, err
	}
	only := func(has func([]byte) bool) {
		r.Filter.InJob = has
		r.matcher = filter.NewMatcher(r.Filter)
	}
	if scope.mixed || r.wait != nil && scope.id != earlierJob {
		only(scope.has)
	}
	if scope.mixed && r.Around == 0 { // context may be another job's
		scope.skipper.job = &scope
	}
	if r.watch == nil || r.watch.over {
		scope.skipper.index = scope.finder.index
		return r.narrow(ctx, scope.span)
	}
	scope.to = wholeOf(all).to // a later collector may deliver what the job has left
	s, err = r.narrow(ctx, scope.span)
	r.watch.beginAt(scope, s.from)
	only(r.watch.has)
	return s, err
}

// narrow moves the beginning of a span by the request's time, cursor and number of records.
func (r *reader) narrow(ctx context.Context, s span) (_ span, err error) {
	all := s.all
	r.skipOutsidePeriod(&s.skipper)
	if since := r.Filter.Since; !since.IsZero() {
		s.advance(s.firstWanted())
		if r.Light && tooMuch(all[s.from.part:], s.from.offset) {
			s.advance(guessByTime(ctx, all, since))
			s.advance(firstChanged(all, since))
		}
	}
	if !r.SkipTo.IsZero() {
		since := s
		since.skipper = skipper{written: timeindex.Outside(r.source.Dir, r.source.Name, timeindex.PeriodOf(r.SkipTo, time.Time{}), 0)}
		s.advance(since.firstWanted())
	}
	if r.From.Head != 0 {
		at, found := r.From.find(all)
		if s.advance(at); !found {
			return s, r.fileDeleted()
		}
	}
	if r.guess {
		s.advance(guessByTime(ctx, all, r.ref.Time))
		s.from.offset = all[s.from.part].lineBehind(s.from.offset - near)
	}
	if r.Last != 0 {
		s.from, err = r.fromEnd(ctx, s)
	}
	return s, err
}

// skipOutsidePeriod sets a skipper to the request's period. A follower's files change under their summaries, and a job's final
// report, which sets SkipBelow, must not pay for loading those of earlier jobs: both use the writer's zones only.
func (r *reader) skipOutsidePeriod(k *skipper) {
	k.period = timeindex.PeriodOf(r.Filter.Since, r.Filter.Until)
	if k.period == (timeindex.Period{}) {
		return
	}
	k.written = timeindex.Outside(r.source.Dir, r.source.Name, k.period, r.SkipBelow)
	if k.index == nil && r.wait == nil && r.SkipBelow == 0 {
		k.index = r.source.newIndex(nil)
	}
}

// fromEnd finds a position before the newest r.Last records that match, and sets how many matches to skip from there.
func (r *reader) fromEnd(ctx context.Context, s span) (position, error) {
	found, matches, read, gaveUp := s.from, 0, int64(0), false
	want := max(0, r.Last)
	if r.wait == nil {
		r.left = want // the log may grow between counting and showing
	}
	err := s.piecesBack(func(i int, begin, end int64) error {
		n, size, err := r.countMatches(ctx, s.all[i], begin, end)
		matches, read = matches+n, read+size
		return err
	}, func(begin position) bool {
		if found, r.skip = begin, max(0, matches-want); matches >= want {
			return matches >= want+r.Around || read > near // with the records before the first match
		}
		next := int64(0)
		if begin.offset == 0 && begin.part > s.from.part {
			if _, packed := s.all[begin.part-1].stat(); packed {
				next = s.all[begin.part-1].text()
			}
		}
		gaveUp = r.Light && read+next > maxBehind/2 && begin != s.from
		return gaveUp
	})
	if err == nil && gaveUp {
		err = r.missed(program.Hint(`older records were not searched; "logbraid logs" searches all`))
	}
	return found, err
}

// backwards reads pieces of the span, the newest first; the first ones are small. see is called for each record, in the
// order of the file, and enough behind each piece, with its beginning. It ends when enough says so.
func (s span) backwards(ctx context.Context, see func(line []byte, begin, end position), enough func(begin position) bool) error {
	return s.piecesBack(func(i int, begin, end int64) error {
		return s.all[i].each(ctx, begin, end, func(line []byte, from, to int64) { see(line, position{i, from}, position{i, to}) })
	}, enough)
}

// piecesBack is backwards for a caller that reads each piece itself.
func (s span) piecesBack(read func(part int, begin, end int64) error, enough func(begin position) bool) error {
	size := int64(64 << 10)
	for i := s.to.part; i >= s.from.part; i-- {
		for _, w := range slices.Backward(s.wanted(i)) {
			stored, packed := s.all[i].stat()
			if w.to == math.MaxInt64 && !packed {
				w.to = max(w.from, stored) // it may grow faster than it is read
			}
			for more := true; more; more = w.to != w.from {
				begin := s.all[i].piece(w.from, w.to, size)
				if err := read(i, begin, w.to); err != nil || enough(position{i, begin}) {
					return err
				}
				w.to, size = begin, min(2*size, maxBehind/8)
			}
		}
	}
	return nil
}

// piece returns where a piece of whole lines begins that ends at end and has about the size. A compressed file is one piece.
func (p part) piece(first, end, size int64) int64 {
	for ; end-size > first; size *= 2 { // more than once in the middle of a long line
		if begin := p.lineBehind(end - size); begin < end {
			return max(first, begin)
		}
	}
	return first
}
