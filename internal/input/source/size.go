package source

import (
	"context"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/config/settings"
)

// This file sets the stream's size limit, once per start. A backlog leaves the stream only after it is written to the log
// files. If both share a disk and the backlog fills it, they deadlock.

// MinMaxBytes is the smallest limit: the last batch written stays in the stream, and the next, of up to 1 MiB, must fit beside it.
const MinMaxBytes = 4 << 20

// safeHeadroom is more than workers add to a stream between a request for its size and an update.
const safeHeadroom = 64 << 20

// wantedLimit returns the limit for a stream that holds held bytes: MaxBytes, capped by the free disk space.
func (s *Stream) wantedLimit(held int64) int64 {
	if s.OnDisk == 0 {
		return s.MaxBytes
	}
	free, err := s.freeSpace(s.Dir)
	if err != nil {
		s.Diagnostics.Info("cannot measure free disk space; the stream's limit is not capped", "stream", s.Name, "error", err)
		return s.MaxBytes
	}
	// The other two thirds are for the log files, by default one JSON and one text copy of each record.
	limit := max(held+int64(free/3)/int64(s.OnDisk), MinMaxBytes)
	if limit >= s.MaxBytes {
		return s.MaxBytes
	}
	s.Diagnostics.Info("free disk space caps the stream's limit", "stream", s.Name, "max_bytes", limit, "free", free)
	return limit
}

// limitFor returns the limit to ask for; info is nil if there is no stream. After the start an existing stream keeps its
// limit, which another collector may have set for a larger backlog.
func (s *Stream) limitFor(info *jetstream.StreamInfo) int64 {
	switch {
	case info == nil:
		return s.wantedLimit(0)
	case s.sized || !createdByCollector(info.Config):
		return info.Config.MaxBytes
	}
	return s.wantedLimit(int64(info.State.Bytes))
}

// update changes a stream's configuration to c, but never lowers its limit below its size: the server would delete the oldest
// messages. If workers could exceed the new limit before it applies, the stream is closed while it is measured. The workers
// retry, and if the second update fails, the next find reopens the stream.
func (s *Stream) update(ctx context.Context, info *jetstream.StreamInfo, c jetstream.StreamConfig) (jetstream.Stream, error) {
	lowered := c.MaxBytes > 0 && (c.MaxBytes < info.Config.MaxBytes || info.Config.MaxBytes <= 0)
	if lowered && c.MaxBytes-int64(info.State.Bytes) < safeHeadroom {
		st, err := s.js.UpdateStream(ctx, closed(info.Config))
		if err != nil {
			return nil, err
		}
		info, err = st.Info(ctx)
		if err != nil {
			return nil, err
		}
		held := int64(info.State.Bytes)
		if held > s.MaxBytes {
			s.Diagnostics.Warn("the stream holds more than LOGBRAID_STREAM_MAX_BYTES; its size is the limit until the next start",
				"stream", s.Name, "size", settings.Size(held).String(), "setting", settings.Size(s.MaxBytes).String())
		}
		c.MaxBytes = max(c.MaxBytes, held)
	}
	return s.apply(ctx, c, s.js.UpdateStream)
}
