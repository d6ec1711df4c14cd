package remotelog

import (
	"context"
	"errors"
	"io"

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
	return start(ctx, s, c, args).receive(func(remote.Frame, func() bool) error { return errBadFrame })
}
