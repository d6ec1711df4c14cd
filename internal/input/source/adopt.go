package source

import (
	"context"

	"github.com/nats-io/nats.go/jetstream"
)

// This file handles a stream that has our name, but that no collector created. Stream delivery adopts it, because operators
// create streams by hand. Direct delivery has no use for a stream, so it takes one that no collector has read for a user's.

// isUserStream reports whether nothing on the server shows that a collector has used the stream. It is false with
// partitions, whose stream names are claimed, and before nats-server 2.10, which has no metadata to show it.
func (s *Stream) isUserStream(c jetstream.StreamConfig, usage streamUsage) bool {
	read := usage.readByAnyLog || usage.readByThisLog
	return !read && !createdByCollector(c) && !s.isOldServer()
}

// reportAdoption warns when this log begins to read a stream that no collector created. At a start it must be called before
// the log's position is saved, which keeps later starts from repeating the warning.
func (s *Stream) reportAdoption(ctx context.Context, info *jetstream.StreamInfo) {
	s.mu.Lock()
	known := info.Created.Equal(s.lastOpened) || info.Created.Equal(s.cursor.start.Created)
	s.lastOpened = info.Created
	s.mu.Unlock()
	if known || createdByCollector(info.Config) || s.isOldServer() {
		return
	}
	if !s.started { // later on, purgeLoop may already have saved a position in a stream that replaced ours
		if usage, err := s.fetchUsage(ctx); err == nil && usage.readByThisLog {
			return
		}
	}
	s.Diagnostics.Warn("adopting a stream that no collector created: the collector purges the messages that it has read",
		"stream", s.Name, "messages", info.State.Msgs)
}
