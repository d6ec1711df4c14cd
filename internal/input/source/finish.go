package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// This file is how direct delivery takes over from stream delivery. The stream may hold records that no collector has read,
// and as long as it has our subjects it takes more, and acknowledges them.

// Finish reads the stream to its end, if there is one, and closes it: it stays, but takes nothing any more. It returns when
// everything from it is committed. Stream delivery opens it again.
func (s *Stream) Finish(ctx context.Context, at Position) error {
	var found *jetstream.StreamInfo
	var by readers
	concerned := false
	_, missing := os.Stat(s.marks.used)
	unread := missing == nil
	used := unread || at.Stream != ""
	err := untilReady(ctx, s.nc, apiRoot, func(ctx context.Context) (err error) {
		if at, err = s.leaveFormer(ctx, at); err != nil {
			s.setTrouble(err)
			return err
		}
		st, err := s.lookUp(ctx, s.Name)
		s.unchecked = !used && (apiCode(err) == unavailable || errors.Is(err, context.DeadlineExceeded)) && ctx.Err() == nil
		if s.unchecked {
			s.Diagnostics.Warn("JetStream is not responding; starting anyway, since this log never had a stream", "error", explain(err, s.config))
			return nil
		}
		if s.timedOutWithoutJetStream(err) && ctx.Err() == nil {
			s.unchecked = true
			return nil
		}
		if err != nil {
			err = fmt.Errorf("it may hold records of stream delivery, which must be read first: %w", explain(err, s.config))
		}
		if st != nil {
			found = st.CachedInfo()
			by, err = s.readers(ctx)
			by.ours = by.ours || s.stamp != nil
			concerned = by.ours || isClosed(found.Config) || overlap(found.Config.Subjects, s.config.Subjects)
			if concerned {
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
		return fmt.Errorf("look up stream %s: %w", s.Name, err)
	case found == nil && unread:
		const reason = "it is gone, and was not read to its end"
		s.Gap(0, reason)
		s.Report(streamChanged, "stream", cmp.Or(at.Stream, s.Name), "reason", reason, "log_at", at.Seq)
		return s.noteDrained()
	case found == nil, !concerned:
		return nil
	case isClosed(found.Config):
		if !by.any && !s.oldServer() {
			return s.noteDrained() // all of it is in a log
		}
	case !slices.Equal(found.Config.Subjects, s.config.Subjects) && !(by.ours && isMade(found.Config)):
		return &RefusedError{Stream: s.Name, Reason: "LOGBRAID_DELIVERY=direct does not read it, and cannot close it, because it takes other subjects: " +
			strings.Join(found.Config.Subjects, " ")}
	}
	s.startAt(at)
	if !isClosed(found.Config) {
		s.Diagnostics.Info("reading the backlog left by stream delivery", "stream", s.Name, "messages", found.State.Msgs)
		// Workers go on meanwhile, so this is only nearly the end.
		if err := s.readToEnd(ctx); err != nil {
			return err
		}
	}
	s.config = closed(s.config)
	if err := s.readToEnd(ctx); err != nil {
		return err
	}
	s.tasks.begin(s.purgeLoop) // until the disk has everything
	return s.noteDrained()
}

// noteDrained notes that the stream has nothing more for this log, so that it may be deleted without an alarm.
func (s *Stream) noteDrained() error {
	if err := os.Remove(s.marks.used); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("mark the stream as drained: %w", err)
	}
	return nil
}

func (s *Stream) readToEnd(ctx context.Context) error {
	if err := s.open(ctx); err != nil {
		return err
	}
	s.tasks.begin(s.run, s.purgeLoop)
	err := s.CatchUp(ctx)
	return errors.Join(err, s.Stop(ctx))
}

// lookUp is the stream as it is; nil when there is none.
func (s *Stream) lookUp(ctx context.Context, name string) (jetstream.Stream, error) {
	// A request that is not permitted is never answered. But the refusal comes before the end of a round trip.
	if err := s.nc.PublishRequest(s.api("STREAM.INFO."+name), s.nc.NewInbox(), nil); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if err := s.nc.FlushWithContext(ctx); err != nil {
		return nil, err
	}
	if last := denied(s.nc, "STREAM.INFO."+name+`"`); last != nil {
		return nil, last
	}
	st, err := s.js.Stream(ctx, name)
	switch {
	case err == nil:
		return st, nil
	case errors.Is(err, jetstream.ErrStreamNotFound), noJetStream(err):
		return nil, nil
	}
	return nil, err
}

// timedOutWithoutJetStream reports whether a request timed out at a server without JetStream. "No responders" does not come when
// somebody listens in, as nats sub '>' does.
func (s *Stream) timedOutWithoutJetStream(err error) bool {
	enabled, _ := s.nc.ConnectedServerJetStream()
	return errors.Is(err, context.DeadlineExceeded) && s.nc.IsConnected() && !enabled && s.Domain == ""
}

// recheck returns an error when direct delivery began without an answer from JetStream, and there is a stream after all.
func (s *Stream) recheck(ctx context.Context) error {
	if !s.unchecked {
		return nil
	}
	st, err := s.lookUp(ctx, s.Name)
	if st != nil && overlap(st.CachedInfo().Config.Subjects, s.config.Subjects) {
		return fmt.Errorf("stream %s acknowledges these records too: restart the collector, which then reads and closes it", s.Name)
	}
	s.unchecked = err != nil
	return nil
}

// leaveFormer handles a log that changes its stream because it begins or ceases to take partitions. It refuses while the
// former one holds or takes records, and otherwise returns the position to begin with.
func (s *Stream) leaveFormer(ctx context.Context, at Position) (Position, error) {
	if at.Stream == "" || at.Stream == s.Name || s.stamp == nil && at.Stream != s.ownName() {
		return at, nil
	}
	st, err := s.lookUp(ctx, at.Stream)
	if st == nil {
		return at, err
	}
	if former := st.CachedInfo(); former.State.LastSeq > at.Seq || overlap(former.Config.Subjects, Subjects(s.Prefix, nil)) {
		how := "LOGBRAID_DELIVERY=direct"
		if streams.Partitioned(former.Config) {
			how = "LOGBRAID_PARTITIONS=none/N"
		}
		return at, refusef("this log's former stream %s still receives or holds records: start once with the former settings and %s", at.Stream, how)
	}
	return Position{}, nil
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
