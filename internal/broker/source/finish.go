package source

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// This file is how direct delivery takes over from stream delivery. The stream may hold records that no collector has read,
// and as long as it has our subjects it takes more, and acknowledges them.

// Finish reads the stream to its end, if there is one, and closes it: it stays, but takes nothing any more. It returns when
// everything from it is committed. Stream delivery opens it again.
func (s *Stream) Finish(ctx context.Context, at Position) error {
	var found *jetstream.StreamInfo
	var by readers
	concerned := false
	err := untilReady(ctx, s.nc, "$JS.API.", func(ctx context.Context) error {
		st, err := s.look(ctx)
		if st != nil {
			found = st.CachedInfo()
			by, err = s.readers(ctx, st)
			if concerned = by.ours || isClosed(found.Config) || meet(found.Config.Subjects, s.config.Subjects); concerned {
				err = errors.Join(err, by.busy)
			}
		}
		s.setTrouble(err)
		return err
	})
	switch {
	case errors.Is(err, nats.ErrPermissionViolation) && found == nil:
		return nil // who may not look at it has never read it
	case err != nil:
		return fmt.Errorf("look for stream %s, which may hold records of stream delivery: %w", s.Name, err)
	case found == nil, !concerned:
		return nil
	case isClosed(found.Config):
		if !by.any {
			return nil // all of it is in a log
		}
	case !slices.Equal(found.Config.Subjects, s.config.Subjects) && !(by.ours && isMade(found.Config)):
		return &RefusedError{Stream: s.Name, Reason: "LOGBRAID_DELIVERY=direct does not read it, and cannot close it, because it takes other subjects: " +
			strings.Join(found.Config.Subjects, " ")}
	}
	s.startAt(at)
	if !isClosed(found.Config) {
		s.Diagnostics.Info("reading what stream delivery has left", "stream", s.Name, "messages", found.State.Msgs)
		// Workers go on meanwhile, so this is only nearly the end.
		if err := s.readToEnd(ctx); err != nil {
			return err
		}
	}
	s.config = closed(s.config)
	if err := s.readToEnd(ctx); err != nil {
		return err
	}
	s.begin(s.tend) // until the disk has everything
	return nil
}

func (s *Stream) readToEnd(ctx context.Context) error {
	if err := s.open(ctx); err != nil {
		return err
	}
	s.begin(s.run, s.tend)
	err := s.CatchUp(ctx)
	return errors.Join(err, s.Stop(ctx))
}

// look is the stream as it is; nil when there is none.
func (s *Stream) look(ctx context.Context) (jetstream.Stream, error) {
	// A request that is not permitted is never answered. But the refusal comes before the end of a round trip.
	if err := s.nc.PublishRequest("$JS.API.STREAM.INFO."+s.Name, s.nc.NewInbox(), nil); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	if err := s.nc.FlushWithContext(ctx); err != nil {
		return nil, err
	}
	if last := s.nc.LastError(); errors.Is(last, nats.ErrPermissionViolation) && strings.Contains(last.Error(), "$JS.API.") {
		return nil, last
	}
	st, err := s.js.Stream(ctx, s.Name)
	switch {
	case err == nil:
		return st, nil
	case errors.Is(err, jetstream.ErrStreamNotFound), noJetStream(err):
		return nil, nil
	}
	return nil, err
}

// closed is a stream's configuration in which it stores nothing that workers send. Nor does it acknowledge what had arrived
// and was not stored yet: so what it holds once it is closed is all that it has ever acknowledged.
func closed(c jetstream.StreamConfig) jetstream.StreamConfig {
	c.Subjects, c.NoAck = []string{closedSubject(c.Name)}, true
	return c
}

func closedSubject(stream string) string { return "_closed." + stream }

func isClosed(c jetstream.StreamConfig) bool {
	return c.NoAck && len(c.Subjects) == 1 && c.Subjects[0] == closedSubject(c.Name)
}
