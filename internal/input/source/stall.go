package source

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/broker/streams"
)

// stallAfter is how long reading or purging may make no progress before the collector is unhealthy. It is longer than a
// cluster's leader election.
const stallAfter = 15 * time.Second

// minFreeBytes is the space that the longest record needs, with the default limit.
const minFreeBytes = 256 << 10

// stallDetector detects a stalled stream, whatever the cause. Owned by purgeLoop.
type stallDetector struct {
	position Position  // the last committed position
	movedAt  time.Time // when that last changed, or there was no backlog
	purgedAt time.Time // when a round of purging last succeeded
	firstSeq uint64    // the first seq that is not purged
	freedAt  time.Time // when that last changed, or the stream had free space

	ingest ingestStallDetector
}

// restart resets all timers.
func (s *stallDetector) restart() {
	now := time.Now()
	s.movedAt = now
	s.purgedAt = now
	s.freedAt = now
	s.ingest.stop()
}

// checkProgress is called after each round of purging, with its result.
func (s *Stream) checkProgress(ctx context.Context, purgeErr error) {
	s.mu.Lock()
	committed := s.cursor.committed
	state := s.info.State
	limit := s.info.Config.MaxBytes
	badSettings := s.badSettingsReason
	s.mu.Unlock()
	stall := &s.stall
	now := time.Now()
	if purgeErr == nil {
		stall.purgedAt = now
	}
	keepsUp := committed != stall.position || state.Msgs == 0 || state.LastSeq <= committed.Seq
	if keepsUp || now.Sub(stall.movedAt) > stallAfter && s.nothingAfter(ctx, committed.Seq) {
		stall.position = committed
		stall.movedAt = now
	}
	full := limit > 0 && limit-int64(state.Bytes) < min(minFreeBytes, limit/16)
	if first := max(state.FirstSeq, s.holds.purgedSeq); !full || first != stall.firstSeq {
		stall.firstSeq = first
		stall.freedAt = now
	}
	refusing := !isClosed(s.config) && stall.ingest.check(s.nc, s.workerSubjects(), state.LastSeq)
	var stallErr error
	switch {
	case now.Sub(stall.movedAt) > stallAfter:
		stallErr = fmt.Errorf("its backlog of %s has not moved for %s",
			english.Count(min(state.Msgs, state.LastSeq-committed.Seq), "message", "messages"),
			now.Sub(stall.movedAt).Round(time.Second))
	case now.Sub(stall.purgedAt) > stallAfter:
		stallErr = fmt.Errorf("it cannot be purged and will fill up: %w", natsconn.ExplainDisconnected(purgeErr))
	case now.Sub(stall.freedAt) > stallAfter:
		stallErr = errors.New("it is full of messages that another collector has not written, or that are on other subjects; " +
			"workers keep their records: start that collector, or raise the stream's size")
	case refusing && badSettings != "":
		stallErr = errors.New("it stores no new messages; workers keep their records: " + badSettings)
	case refusing && 0 < limit && limit < MinMaxBytes:
		stallErr = fmt.Errorf("it stores no new messages; workers keep their records: raise its max_bytes, which is only %d", limit)
	case refusing:
		stallErr = errors.New("it stores no new messages; workers keep their records: " +
			"free disk space on the NATS server, raise its max_file_store, or restart it")
	}
	s.mu.Lock()
	before := s.stallErr
	s.stallErr = stallErr
	s.mu.Unlock()
	if stallErr != nil && before == nil && ctx.Err() == nil {
		s.Diagnostics.Error("the stream is stalled", "stream", s.Name, "error", stallErr)
	}
}

// nothingAfter reports whether every message after seq is deleted or on another subject.
func (s *Stream) nothingAfter(ctx context.Context, seq uint64) bool {
	next, _, err := s.findMessage(ctx, lookup{Seq: seq + 1, Subject: s.subjectFilter()})
	return err == nil && next == 0
}

// workerSubjects returns the stream's subjects without that of handovers, to which a collector's role may not subscribe.
func (s *Stream) workerSubjects() []string {
	handover := streams.HandoverSubject(s.Name)
	return slices.DeleteFunc(slices.Clone(s.config.Subjects), func(subject string) bool { return subject == handover })
}
