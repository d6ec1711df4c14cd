package reader

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/remote"
)

// arrivals tell a merge how current a followed page is. A file can be polled, but a page reports its end at its own pace.
type arrivals struct {
	record  time.Time // when the latest record arrived
	end     time.Time // all records that were written before this time have arrived
	awaited bool      // the merge cannot go on before the page's next frame
}

// maxPollAge bounds how far arrivals.end may lie back, since the clocks of two machines drift apart.
const maxPollAge = 3 * time.Second

// A remoteReader passes a page's results to a sink.
type remoteReader struct {
	Request
	resultSink
	page    remote.Page
	began   time.Time // before the call was sent
	refiner *refiner  // nil if the page applies the whole filter
}

func (s Source) walkRemote(ctx context.Context, req Request, out resultSink) error {
	if req.ContextRecords > maxRemoteContext {
		return problem.Problem{
			Setting: "--context",
			Value:   strconv.Itoa(req.ContextRecords),
			Reason:  fmt.Sprintf("can be at most %d with a URL", maxRemoteContext),
		}
	}
	r := &remoteReader{Request: req, resultSink: out, page: s.remote.page, began: time.Now(), refiner: newRefiner(req, out.show)}
	r.arrivals = cmp.Or(r.arrivals, new(arrivals))
	if r.refiner != nil {
		r.Last = min(r.Last, 0)
		r.trailersOnly = false
	}
	var skipped skippedLines
	err := s.call(ctx, remoteCall{name: callRecords, arguments: r.arguments(), result: &skipped, onFrame: r.handleFrame})
	if err != nil {
		return err
	}
	out.skipped.moveFrom(&skipCounts{skipped.Invalid, skipped.TooLong})
	return r.refiner.flush()
}

func (r *remoteReader) arguments() callArguments {
	return callArguments{
		Job:            r.Job,
		Filter:         r.Filter.Portable(),
		Prefilter:      r.Prefilter.Portable(),
		Last:           r.Last,
		ContextRecords: r.ContextRecords,
		Follow:         r.wait != nil,
		Throttled:      r.Throttled,
		Committed:      r.Committed,
		From:           r.From,
		SkipTo:         r.SkipTo.UTC(),
		UntilJobEnd:    r.UntilJobEnd,
		AroundTime:     r.ref.Time,
		AroundSeq:      r.ref.Seq,
		UseEstimate:    r.useEstimate,
		SkipValidation: r.skipValidation,
		TrailersOnly:   r.trailersOnly,
	}
}

func (r *remoteReader) handleFrame(frame remote.Frame, more func() bool) error {
	switch p := frame.Payload; {
	case frame.Kind == frameNote, frame.Kind == frameInfo:
		return r.show(Result{Notice: r.page.Label(string(p)), Informational: frame.Kind == frameInfo})
	case frame.Kind == framePause && r.wait != nil && len(p) == pauseLen:
		polled := r.began.Add(time.Duration(binary.BigEndian.Uint64(p)))
		age := min(max(0, frame.Arrived.Sub(polled)), maxPollAge)
		return r.pause(frame.Arrived.Add(-age), more)
	case frame.Kind == frameProgress && len(p) == progressLen:
		if r.Progress != nil {
			r.Progress(int64(binary.BigEndian.Uint64(p)), int64(binary.BigEndian.Uint64(p[8:])))
		}
		return nil
	}
	f, err := parseRecordFrame(frame, r.trailersOnly)
	if err != nil {
		return err
	}
	if r.Checker != nil && !f.FailsPrefilter && !r.Checker.Pick(f.Line) {
		return errBadFrame
	}
	r.arrivals.record = frame.Arrived
	if r.refiner != nil {
		return r.refiner.add(f)
	}
	return r.show(f)
}

// pause waits until the page has sent more. It does not block on the page, which would hold up the other sources of a merge.
// The first pause always reaches the sink, because it marks the end of the existing records.
func (r *remoteReader) pause(polled time.Time, more func() bool) error {
	first := r.arrivals.end.IsZero()
	r.arrivals.end = polled
	r.arrivals.awaited = false
	err := r.refiner.flush()
	if err == nil && first {
		err = r.wait(pollEvery)
	}
	for err == nil && !r.arrivals.awaited && !more() {
		err = r.wait(pollEvery)
	}
	return err
}

// A refiner applies what a page cannot: a filter's function, and the job field, which depends on all sources. It narrows the
// page's matches, and their context with them. It also applies Request.Last, which counts the narrowed matches.
type refiner struct {
	emitter *emitter
	current Result
	show    func(Result) error

	last        int // how many matches to hold until flush; 0 passes everything through
	held        []Result
	heldMatches int
}

// newRefiner returns nil if a page can apply the whole filter.
func newRefiner(req Request, show func(Result) error) *refiner {
	f := filter.Filter{CustomMatch: req.Filter.CustomMatch}
	if slices.Contains(req.Filter.Expr.Fields(), wire.JobField) {
		f = req.Filter
	} else if f.CustomMatch == nil {
		return nil
	}
	r := &refiner{show: show, last: max(0, req.Last)}
	matcher := filter.NewMatcher(f)
	narrowed := Request{ContextRecords: req.ContextRecords, skipValidation: true}
	narrowed.Filter.CustomMatch = func(line []byte) bool { return r.current.Match && matcher.Match(line) }
	r.emitter = newEmitter(narrowed, resultSink{show: r.hold})
	return r
}

func (r *refiner) add(f Result) error {
	r.current = f
	r.emitter.cursor = f.Cursor
	r.emitter.afterGap = r.emitter.afterGap || f.AfterGap
	return r.emitter.processLine(f.Line)
}

func (r *refiner) hold(f Result) error {
	if r.last == 0 {
		return r.show(f)
	}
	f.Line = bytes.Clone(f.Line)
	r.held = append(r.held, f)
	if f.Match {
		r.heldMatches++
	}
	if r.heldMatches > r.last { // the oldest match is now at most context of the next
		isMatch := func(f Result) bool { return f.Match }
		r.held[slices.IndexFunc(r.held, isMatch)].Match = false
		r.heldMatches--
		r.held = r.held[max(0, slices.IndexFunc(r.held, isMatch)-r.emitter.ContextRecords):]
		r.held[0].AfterGap = false
	}
	return nil
}

// flush shows the held records, and passes later ones through. It does nothing on a nil refiner.
func (r *refiner) flush() (err error) {
	if r == nil {
		return nil
	}
	for i := 0; err == nil && i < len(r.held); i++ {
		err = r.show(r.held[i])
	}
	r.held = nil
	r.last = 0
	return err
}
