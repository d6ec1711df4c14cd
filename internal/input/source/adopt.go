package source

import (
	"context"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// This file decides whether the stream that has our name is ours. A collector purges what it has read, so it must not read,
// change or save a position in any other stream: the position would make that stream ours.

// isMadeForLogbraid reports whether a stream's settings show that it is ours. Only the description does for a stream
// that was created before nats-server 2.10, which has no metadata.
func isMadeForLogbraid(c jetstream.StreamConfig) bool {
	return hasCreatorMark(c) || c.Description == streamDescription || isClosed(c) || streams.IsPartitioned(c)
}

// isUserStream reports whether a stream was neither made for logbraid nor read by a collector. at is the log's position, which
// still shows that after the server has deleted an inactive position consumer.
func isUserStream(info *jetstream.StreamInfo, usage streamUsage, at Position) bool {
	return !isMadeForLogbraid(info.Config) && !usage.readByAnyLog && !info.Created.Equal(at.Created)
}

// checkOwnership returns a *RefusedError for a user's stream. One may replace ours at any time.
func (s *Stream) checkOwnership(ctx context.Context, info *jetstream.StreamInfo) error {
	if isMadeForLogbraid(info.Config) || info.Created.Equal(s.lastAdopted()) {
		return nil
	}
	usage, err := s.fetchUsage(ctx)
	if err != nil {
		return err
	}
	if isUserStream(info, usage, s.copyCursor().start) {
		return unmarkedStreamError(s.Name, s.checkLosslessSettings(info.Config, s.config))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.adopted = info.Created
	return nil
}

func (s *Stream) lastAdopted() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.adopted
}
