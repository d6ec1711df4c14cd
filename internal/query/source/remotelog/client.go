package remotelog

import (
	"context"
	"errors"
	"io"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/query/remote"
)

// A frameHandler handles a frame of an answer. more reports whether the next one has arrived.
type frameHandler func(frame remote.Frame, more func() bool) error

// An answer is the answer to a call that is under way.
type answer[R any] struct {
	source *Source
	job    string
	stream *remote.Stream
	result R

	interrupted bool // receive has failed, and the caller must call again or fail the source
}

// start makes a call. The caller must receive the answer, or cancel ctx.
func start[A arguments, R any](ctx context.Context, s *Source, c call[A, R], args A) *answer[R] {
	a := &answer[R]{source: s, job: args.jobName()}
	a.stream = s.page.Stream(ctx, c.name, args, &a.result)
	return a
}

// receive passes the frames to handle, and returns the result.
func (a *answer[R]) receive(handle frameHandler) (none R, err error) {
	defer a.stream.Close()
	s := a.source
	for more := a.stream.Ready; s.Err() == nil; {
		frame, err := a.stream.Next()
		switch {
		case err == io.EOF:
			return a.result, nil
		case remote.IsInterruption(err):
			a.interrupted = true
			return none, err
		case errors.Is(err, remote.ErrUnavailable):
			return none, s.fail(err)
		case err != nil:
			return none, decodeError(err, a.job)
		}
		err = handle(frame, more)
		if err == errBadFrame {
			return none, s.fail(s.page.Unavailable(err))
		} else if err != nil {
			return none, err
		}
	}
	return none, s.Err()
}

// ask makes a call that has no frames.
func ask[A arguments, R any](ctx context.Context, s *Source, c call[A, R], args A) (R, error) {
	begin := func() *answer[R] { return start(ctx, s, c, args) }
	return repeat(ctx, begin, func(remote.Frame, func() bool) error { return errBadFrame })
}

// repeat restarts a call until its answer is whole, for as long as its caller retries. It passes each frame to handle once.
func repeat[R any](ctx context.Context, begin func() *answer[R], handle frameHandler) (R, error) {
	caller := callerOf(ctx)
	retry := remote.Retry{For: caller.retryFor}
	replays := newReplayFilter()
	for {
		a := begin()
		result, err := a.receive(func(frame remote.Frame, more func() bool) error {
			if !replays.isNew(frame.Payload) {
				return nil
			}
			return handle(frame, more)
		})
		if !a.interrupted {
			return result, err
		}
		delay, ok := retry.Next()
		if !ok || !replays.rewind() {
			return result, a.source.fail(err)
		}
		if !backoff.Wait(ctx, delay) {
			return result, ctx.Err()
		}
		if err := caller.ended(); err != nil {
			return result, a.source.fail(err) // so that a record without its job field is not taken for whole
		}
	}
}
