package remotelog

import (
	"context"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/query/emit"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/internal/query/source"
)

// resumption is what a reader knows of its progress, to call again after an interruption.
type resumption struct {
	retry   remote.Retry
	replays *replayFilter
	seen    *emit.SeenSet // of a follower: a new call does not know which records crash recovery has written twice

	first, latest source.Position
	begun         bool // a record or a pause has arrived
}

func newResumption(req source.Request, out source.Sink) resumption {
	r := resumption{replays: newReplayFilter(), first: req.Resume, latest: req.Resume}
	switch {
	case out.Mark != nil: // this is a page that reads another, and its own reader resumes
	case out.Wait == nil:
		r.retry.For = remote.QuestionRetry
	default:
		r.retry.For = req.RetryFor
		if req.RetryFor > 0 && !req.Committed {
			r.seen = emit.NewSeenSet(emit.MaxTrackedRuns)
		}
	}
	return r
}

// receiveAll receives an answer, and its continuations after interruptions.
// It cannot continue in another program's file, or in a job that retention has removed from the list of jobs. The calls
// for verify, tasks and the verdict are not continued either.
// A read also fails if the page is unavailable at the start, or if the files no longer hold what was read, as after a
// restore.
func (r *remoteReader) receiveAll(ctx context.Context, a *answer[source.SkipCounts]) (source.SkipCounts, error) {
	for {
		skipped, err := a.receive(r.handleFrame)
		if err == source.ErrCannotResume && r.Mark == nil {
			return skipped, r.source.fail(r.source.page.Unavailable(err))
		}
		if !a.interrupted {
			return skipped, err
		}
		delay, ok := r.retry.Next()
		if !ok || !r.rewind() {
			return skipped, r.source.fail(err)
		}
		if r.retry.Failures == 1 {
			if err := r.showConnectionNote(r.retry.Note(err)); err != nil {
				return skipped, err
			}
		}
		a, err = r.callAgain(ctx, delay)
		if err != nil {
			return skipped, err
		}
	}
}

// rewind sets the arguments that continue the read exactly, and reports whether there are any.
// A continued read keeps its job, tail and context: it resumes before the records that may still become context.
func (r *remoteReader) rewind() bool {
	switch {
	case r.latest != nil:
		r.args.Resume = r.latest
		if r.needsFilterNotes() {
			r.args.Origin = r.first
		}
	case r.begun: // the source has no positions
		return false
	}
	return r.replays.rewind()
}

// needsFilterNotes reports whether the read may end with notes on its filter, and the caller shows them.
func (r *remoteReader) needsFilterNotes() bool {
	mayHaveNotes := r.Filter.Expr != nil || r.Filter.Derived != nil
	return mayHaveNotes && r.Wait == nil && !r.TrailersOnly
}

// callAgain calls after a delay. A follower spends that time in its sink, so that the other sources of a merge go on. It cannot
// before its first pause, which the sink takes for the end of the existing records.
// If a worker moves between collectors while a page is down or lagging, a follower may get its records out of order,
// and a consumer may report a false Gap. No record is lost, and a read that does not follow has the right order.
func (r *remoteReader) callAgain(ctx context.Context, delay time.Duration) (*answer[source.SkipCounts], error) {
	// A merge that goes on may show a run that has moved out of order. A consumer would report that as a gap.
	keepOrder := r.Committed || r.retry.Failures == 1
	if keepOrder || r.Arrivals.End.IsZero() {
		if !backoff.Wait(ctx, delay) {
			return nil, ctx.Err()
		}
		return r.call(ctx), nil
	}
	r.Arrivals.Down = true
	if err := r.Wait(delay); err != nil {
		return nil, err
	}
	a := r.call(ctx)
	for !a.stream.Ready() {
		if err := r.Wait(source.PollEvery); err != nil {
			a.stream.Close()
			return nil, err
		}
	}
	return a, nil
}

func (r *remoteReader) handlePosition(p source.Position) error {
	r.latest = slices.Clone(p)
	if r.first == nil {
		r.first = r.latest
	}
	r.replays.mark()
	if r.Mark == nil || r.refiner != nil { // the position lacks a refiner's state
		return nil
	}
	return r.Mark(r.latest)
}

// endOutage is called for a frame that advances the read.
func (r *remoteReader) endOutage() error {
	if r.retry.Failures == 0 {
		return nil
	}
	r.retry.Reset()
	r.Arrivals.Down = false
	return r.showConnectionNote(r.source.page.Label("reconnected"))
}

// showConnectionNote shows a note to a follower. Any other read soon either fails or is whole.
func (r *remoteReader) showConnectionNote(note string) error {
	if r.Wait == nil {
		return nil
	}
	return r.Show(source.Result{Notice: note, Informational: true, OnConnection: true})
}
