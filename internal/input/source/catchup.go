package source

import (
	"context"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/base/backoff"
)

// CatchUp implements Source.
func (s *Stream) CatchUp(ctx context.Context) error {
	var end *jetstream.StreamInfo // the stream's state to catch up with; nil until a request for it succeeds
	var endGeneration int         // the cursor's generation at that request
	lookedUpAt := time.Now()
	for {
		cursor := s.copyCursor()
		if end == nil || endGeneration != cursor.generation {
			end = s.fetchInfoOrNil(ctx)
			endGeneration = cursor.generation
		}
		if end != nil && cursor.hasCommittedAll(end) {
			return nil
		}
		if end != nil && time.Since(lookedUpAt) >= tailLookupEvery {
			if s.onlyOtherSubjectsRemain(ctx) {
				return nil
			}
			lookedUpAt = time.Now()
		}
		if !backoff.Wait(ctx, 5*time.Millisecond) {
			return fmt.Errorf("read stream %s to its end: %w", s.Name, ctx.Err())
		}
	}
}

// tailLookupEvery limits CatchUp's lookups, each of which creates a consumer.
const tailLookupEvery = 100 * time.Millisecond

// onlyOtherSubjectsRemain reports whether all our messages are committed, in a stream that has other subjects too.
func (s *Stream) onlyOtherSubjectsRemain(ctx context.Context) bool {
	before := s.copyCursor()
	idle := before.verified && before.read.Seq == before.committed.Seq
	if !idle || s.subjectFilter() == "" || !s.nothingAfter(ctx, before.committed.Seq) {
		return false
	}
	after := s.copyCursor()
	return after.verified && after.generation == before.generation // otherwise the seq may belong to an earlier stream
}

// fetchInfoOrNil asks the server for the stream's state. It returns nil after any error.
func (s *Stream) fetchInfoOrNil(ctx context.Context) *jetstream.StreamInfo {
	st, err := s.js.Stream(ctx, s.Name)
	if err != nil {
		return nil
	}
	return st.CachedInfo()
}
