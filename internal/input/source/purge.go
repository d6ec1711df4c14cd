package source

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/base/awake"
)

const (
	// purgeEvery is the longest interval between two purges of committed messages.
	purgeEvery = time.Second

	// purgeTimeout limits one round. A cluster waits 4 s for a consumer whose server is gone.
	purgeTimeout = 2 * requestTimeout

	// maxRoundWithoutPause is the longest that a round takes unless this process is paused. awake.Paused would notice
	// only a pause of twice purgeTimeout, which is longer than stallAfter.
	maxRoundWithoutPause = purgeTimeout + time.Second

	// purgeAfterBytes is the number of committed bytes that triggers an early purge. The server caches the last seconds' messages in
	// memory until they are purged. Under full load with purgeEvery alone, an embedded master takes 786 MB instead of 289, and
	// writes 508,000 records a second instead of 711,000.
	purgeAfterBytes = 32 << 20

	// maxPurgeSteps limits the steps of one round. In a full stream a step purges a quarter of the messages, so the limit is
	// reached only when most of the space is already free.
	maxPurgeSteps = 32
)

// purgeThresholdLocked returns the number of committed bytes that triggers an early purge. Readers may hold all but a
// quarter of the stream, so a small stream must be purged well before that quarter is full.
func (s *Stream) purgeThresholdLocked() int {
	if s.info == nil || s.info.Config.MaxBytes <= 0 {
		return s.purgeAfterBytes
	}
	return int(min(int64(s.purgeAfterBytes), s.info.Config.MaxBytes/16))
}

// purgeLoop purges the stream until ctx ends.
func (s *Stream) purgeLoop(ctx context.Context) {
	tick := time.NewTicker(purgeEvery)
	defer tick.Stop()
	lastProblem := ""
	s.stall.restart()
	defer s.stall.ingest.stop()
	for {
		began := time.Now()
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-s.purgeNow:
		}
		if awake.Paused(began, purgeEvery) > 0 {
			s.stall.restart() // it is not the stream that stood still
		}
		if !s.nc.IsConnected() {
			s.stall.restart() // an outage is reported separately
			continue
		}
		roundBegan := time.Now()
		err := s.purgeSynced(ctx)
		if time.Since(roundBegan) > maxRoundWithoutPause {
			s.stall.restart() // this process was paused, so the result says nothing about the stream
			continue
		}
		s.checkProgress(ctx, err)
		problem := fmt.Sprint(err)
		newError := err != nil && problem != lastProblem
		if newError && ctx.Err() == nil && s.nc.IsConnected() {
			s.Diagnostics.Warn("cannot purge the stream", "stream", s.Name, "error", problem)
		}
		lastProblem = problem
		if s.isDrained() {
			_ = s.js.DeleteConsumer(ctx, s.Name, s.positionConsumer.readerName)
			return
		}
	}
}

// isDrained reports whether the stream is closed, and all its messages are synced to the log files.
func (s *Stream) isDrained() bool {
	s.mu.Lock()
	info := s.info
	s.mu.Unlock()
	if !isClosed(s.config) {
		return false
	}
	return info.State.Msgs == 0 || info.State.Msgs == 1 && s.syncedPosition(info).Seq == info.State.LastSeq
}

// syncedPosition returns the position up to which the log files survive a power cut, or zero if that belongs to another stream.
func (s *Stream) syncedPosition(info *jetstream.StreamInfo) Position {
	if at := s.SyncedPosition(); at.Stream == s.Name && at.Created.Equal(info.Created) {
		return at
	}
	return Position{}
}

// purgeSynced purges the messages that are synced to the log files. It must not go further, because the files then hold the only copy.
// While the stream is more than half full, each call requests a sync, even if LOGBRAID_FSYNC is a longer interval.
func (s *Stream) purgeSynced(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, purgeTimeout)
	defer cancel()
	st, err := s.js.Stream(ctx, s.Name)
	if err != nil {
		return fmt.Errorf("find stream: %w", err)
	}
	info := st.CachedInfo()
	if err := s.checkOwnership(ctx, info); err != nil {
		s.reportBadSettings(err)
		return err
	}
	s.mu.Lock()
	s.info = info
	s.mu.Unlock()
	s.reportBadSettings(s.checkLosslessSettings(info.Config, s.config))
	if limit := info.Config.MaxBytes; limit > 0 && info.State.Bytes > uint64(limit/2) {
		s.RequestSync() // the rest of the stream may not last for a long sync interval
	}
	synced := s.syncedPosition(info)
	consumers, err := s.listConsumers(ctx)
	if err != nil {
		return err
	}
	others, err := s.syncPositionConsumers(ctx, info, consumers, synced.Seq)
	if err != nil {
		return err
	}
	s.updateHolds(info, consumers, synced.Seq)
	s.updateLiveReaderStats(info.State, synced.Seq)
	if synced.Seq == 0 || info.State.Msgs == 0 {
		return nil
	}
	kept, err := s.findFirstRetainedSeq(ctx, info)
	if err != nil {
		return err
	}
	if s.awaitsReaders(info) {
		kept = 0
	}
	return s.purge(ctx, st, purgeLimits{
		synced:      synced,
		writtenSeq:  min(synced.Seq, others),
		retainFrom:  min(kept, s.holds.firstHeld(func(h *hold) bool { return !h.isStalled() })),
		stalledFrom: s.holds.firstHeld((*hold).isStalled),
	})
}

// purgeLimits are the bounds of a purge.
type purgeLimits struct {
	synced      Position // of our own log
	writtenSeq  uint64   // the last seq that all logs hold
	retainFrom  uint64   // the first seq to retain for readers, within three quarters of the stream
	stalledFrom uint64   // the same for stalled live readers, within one quarter
}

// purge deletes the messages that no log or reader needs, and then as many of the readers' as it takes to free space for the
// workers. The server does not report message sizes, so purge works in steps and measures after each.
func (s *Stream) purge(ctx context.Context, st jetstream.Stream, limits purgeLimits) error {
	info := st.CachedInfo()
	first := info.State.FirstSeq
	for range maxPurgeSteps {
		quarter := info.Config.MaxBytes / 4
		fitSeq := firstSeqToFit(info.State, 3*quarter)
		stalledFitSeq := firstSeqToFit(info.State, quarter)
		nearlyFull := fitSeq > info.State.FirstSeq
		stalledHoldTooLarge := limits.stalledFrom < limits.retainFrom && stalledFitSeq > info.State.FirstSeq
		// Keep the last message: at the next start it identifies the stream. Purge it only if it alone fills the stream.
		limit := limits.writtenSeq
		if nearlyFull && info.State.Msgs == 1 {
			limit++
		}
		// An estimate must not overrun a reader that is within its bound, so it stops at the next hold.
		nextHold := s.holds.firstHeld(func(h *hold) bool { return h.firstUnread > first })
		retainFrom := max(limits.retainFrom, min(fitSeq, nextHold))
		stalledFrom := max(limits.stalledFrom, min(stalledFitSeq, nextHold))
		until := min(limit, retainFrom, stalledFrom)
		if until <= first {
			return nil
		}
		// A damaged stream may have reused seqs for new messages. But messages never change order, so if the last synced
		// message is unchanged, everything before it is safe to purge.
		stored, err := s.fetchStoredAt(ctx, limits.synced.Seq)
		if err != nil || !stored.Equal(limits.synced.Time) {
			return err
		}
		if err := st.Purge(ctx, jetstream.WithPurgeSequence(until), jetstream.WithPurgeSubject(s.subjectFilter())); err != nil {
			return fmt.Errorf("purge stream: %w", err)
		}
		s.reportOverrun(until)
		if !nearlyFull && !stalledHoldTooLarge {
			return nil
		}
		info, err = st.Info(ctx)
		if err != nil {
			return fmt.Errorf("read the stream's size: %w", err)
		}
		first = max(until, info.State.FirstSeq) // messages on other subjects remain
	}
	return nil
}

// findFirstRetainedSeq returns the first seq to retain for readers. The limit by size is estimated from the mean message size. Retained
// messages never take more than half of the stream: the rest is for messages that are not committed yet.
func (s *Stream) findFirstRetainedSeq(ctx context.Context, info *jetstream.StreamInfo) (uint64, error) {
	if s.Retention == (Retention{}) {
		return math.MaxUint64, nil
	}
	state := info.State
	budget := s.Retention.Bytes
	if half := info.Config.MaxBytes / 2; half > 0 && (budget == 0 || half < budget) {
		budget = half
	}
	from := firstSeqToFit(state, budget)
	if s.Retention.Age > 0 && time.Since(s.ageCheckedAt) >= min(s.Retention.Age/50, 30*time.Second) {
		s.ageCheckedAt = time.Now()
		since := s.ageCheckedAt.Add(-s.Retention.Age)
		firstRecent, _, err := s.findMessage(ctx, lookup{Time: &since})
		if err != nil {
			return 0, err
		}
		if firstRecent == 0 {
			firstRecent = state.LastSeq + 1
		}
		from = max(from, firstRecent)
	}
	return from, nil
}

// firstSeqToFit estimates, from the mean message size, the first seq to keep so that the stream fits in bytes; 0 means no limit. It
// rounds up, or a full stream of a few large messages would never shrink.
func firstSeqToFit(state jetstream.StreamState, bytes int64) uint64 {
	if excess := int64(state.Bytes) - bytes; bytes > 0 && excess > 0 {
		return state.FirstSeq + uint64(math.Ceil(float64(excess)/float64(state.Bytes)*float64(state.Msgs)))
	}
	return state.FirstSeq
}
