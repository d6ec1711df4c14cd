package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// This file handles the switch from stream delivery to direct delivery. The stream may hold records that no collector has read,
// and while it has our subjects it keeps storing and acknowledging more.

// DrainAndClose drains the stream, if there is one, and closes it: the stream remains, but accepts no more messages. It returns
// when all its messages are committed. Stream delivery reopens it. A user's stream is refused, and left as it is.
//
// If JetStream has no quorum, direct delivery still starts, unless the log has had a stream or the collector takes
// partitions. Such a collector waits, and reports why.
func (s *Stream) DrainAndClose(ctx context.Context, at Position) error {
	var found *jetstream.StreamInfo
	var usage streamUsage
	relevant := false
	_, statErr := os.Stat(s.positionConsumer.undrainedMarkerPath)
	unread := statErr == nil
	used := unread || at.Stream != ""
	err := retryUntilReady(ctx, s.nc, apiRoot, func(ctx context.Context) (err error) {
		at, err = s.checkPreviousStream(ctx, at)
		if err != nil {
			s.setReadErr(err)
			return err
		}
		st, err := s.lookUp(ctx, s.Name)
		unresponsive := apiCode(err) == codeUnavailable || errors.Is(err, context.DeadlineExceeded)
		if !used && unresponsive && ctx.Err() == nil {
			s.Diagnostics.Warn("JetStream is not responding; starting anyway, since this log never had a stream",
				"error", withRemedy(err, s.config))
			return nil
		}
		if s.timedOutWithoutJetStream(err) && ctx.Err() == nil {
			return nil
		}
		if err != nil {
			err = fmt.Errorf("it may hold records of stream delivery, which must be read first: %w", withRemedy(err, s.config))
		}
		if st != nil {
			found = st.CachedInfo()
			usage, err = s.fetchUsage(ctx)
			usage.readByThisLog = usage.readByThisLog || s.annotate != nil
			relevant = usage.readByThisLog || isClosed(found.Config) || nested(found.Config.Subjects, s.config.Subjects)
			if relevant {
				err = errors.Join(err, usage.busyErr)
			}
		}
		s.setReadErr(err)
		return err
	})
	switch {
	case errors.Is(err, nats.ErrPermissionViolation) && found == nil:
		s.lookupForbidden = true
		return nil // a user that may not query the stream has never read it
	case err != nil:
		return fmt.Errorf("look up stream %s: %w", s.Name, err)
	case found == nil && unread:
		const reason = "it is gone, and was not read to its end"
		s.OnGap(0, reason)
		s.LogError(msgStreamChanged, "stream", cmp.Or(at.Stream, s.Name), "reason", reason, "log_at", at.Seq)
		return s.markDrained()
	case found == nil, !relevant:
		return nil
	case isClosed(found.Config):
		if !usage.readByAnyLog && !s.isOldServer() {
			return s.markDrained() // all its messages are in a log
		}
	case isUserStream(found, usage, at):
		return userStreamError(s.Name)
	case !slices.Equal(found.Config.Subjects, s.config.Subjects) && !(usage.readByThisLog && createdByCollector(found.Config)):
		return otherSubjectsError(found.Config)
	}
	s.startCursorAt(at)
	if !isClosed(found.Config) {
		s.Diagnostics.Info("reading the backlog left by stream delivery", "stream", s.Name, "messages", found.State.Msgs)
		// Workers keep publishing, so a second read follows after the stream is closed.
		if err := s.readToEnd(ctx); err != nil {
			return err
		}
	}
	s.config = closedConfig(s.config)
	if err := s.readToEnd(ctx); err != nil {
		return err
	}
	s.goroutines.start(s.purgeLoop) // purges until all of it is synced to disk
	return s.markDrained()
}

// markDrained records that the stream has nothing more for this log, so that deleting it raises no alarm.
func (s *Stream) markDrained() error {
	if err := os.Remove(s.positionConsumer.undrainedMarkerPath); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("mark the stream as drained: %w", err)
	}
	return nil
}

func (s *Stream) readToEnd(ctx context.Context) error {
	if err := s.open(ctx); err != nil {
		return err
	}
	s.goroutines.start(s.run, s.purgeLoop)
	err := s.CatchUp(ctx)
	return errors.Join(err, s.Stop(ctx))
}

// lookUp returns the named stream, or nil if it does not exist.
func (s *Stream) lookUp(ctx context.Context, name string) (jetstream.Stream, error) {
	// A forbidden request gets no reply, and would time out. But the permission error arrives before a round trip ends.
	if err := s.nc.PublishRequest(s.apiSubject("STREAM.INFO."+name), s.nc.NewInbox(), nil); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if err := s.nc.FlushWithContext(ctx); err != nil {
		return nil, err
	}
	if last := permissionError(s.nc, "STREAM.INFO."+name+`"`); last != nil {
		return nil, last
	}
	st, err := s.js.Stream(ctx, name)
	switch {
	case err == nil:
		return st, nil
	case errors.Is(err, jetstream.ErrStreamNotFound), streams.IsNoJetStream(err):
		return nil, nil
	}
	return nil, err
}

// timedOutWithoutJetStream reports whether a request timed out on a server without JetStream. The server sends no "no
// responders" status while another client subscribes to the subject, as nats sub '>' does.
func (s *Stream) timedOutWithoutJetStream(err error) bool {
	enabled, _ := s.nc.ConnectedServerJetStream()
	withoutJetStream := !enabled && s.Domain == ""
	return errors.Is(err, context.DeadlineExceeded) && s.nc.IsConnected() && withoutJetStream
}

// checkPreviousStream handles a log whose stream changes because it starts or stops using partitions. It returns an error while the
// former stream holds or receives records, and otherwise the position to start from.
func (s *Stream) checkPreviousStream(ctx context.Context, at Position) (Position, error) {
	if at.Stream == "" || at.Stream == s.Name {
		return at, nil
	}
	if s.annotate == nil && at.Stream != s.partitionedName() {
		return at, nil
	}
	st, err := s.lookUp(ctx, at.Stream)
	if st == nil {
		return at, err
	}
	if former := st.CachedInfo(); former.State.LastSeq > at.Seq || nested(former.Config.Subjects, Subjects(s.Prefix, nil)) {
		setting := "LOGBRAID_DELIVERY=direct"
		if streams.IsPartitioned(former.Config) {
			setting = "LOGBRAID_PARTITIONS=none/N"
		}
		return at, setupErrorf("this log's former stream %s still receives or holds records: start once with the former settings and %s",
			at.Stream, setting)
	}
	return Position{}, nil
}

// closedConfig returns the configuration of a closed stream, which stores nothing that workers send. It also stops acknowledging
// messages that have arrived but are not stored yet. So once the stream is closed, it has stored every message that it ever
// acknowledged.
func closedConfig(c jetstream.StreamConfig) jetstream.StreamConfig {
	c.Subjects, c.NoAck = []string{closedSubject(c.Name)}, true
	return c
}

func closedSubject(stream string) string { return "_closed." + stream }

func isClosed(c jetstream.StreamConfig) bool {
	return c.NoAck && len(c.Subjects) == 1 && c.Subjects[0] == closedSubject(c.Name)
}
