package source

import (
	"context"
	"fmt"
	"math"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

const (
	// freeEvery is how often at least the stream is purged of what the log files hold.
	freeEvery = time.Second

	// freeAfter is how many bytes are committed before it is purged without waiting for its time. The server keeps in
	// memory what it has stored in the last seconds, unless it is purged: under full load with freeEvery alone, an embedded
	// master takes 786 MB instead of 289, and writes 508,000 records a second instead of 711,000.
	freeAfter = 32 << 20

	// purgeSteps bounds one round. In a full stream a step takes a quarter of the messages, so they run out only when the
	// workers have most of their room already.
	purgeSteps = 32
)

// purgeLoop purges the stream until ctx ends.
func (s *Stream) purgeLoop(ctx context.Context) {
	tick := time.NewTicker(freeEvery)
	defer tick.Stop()
	failed := ""
	s.still.restart()
	defer s.still.refusals.stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-s.committed:
		}
		if !s.nc.IsConnected() {
			s.still.restart() // an outage is reported as one
			continue
		}
		err := s.free(ctx)
		s.checkProgress(ctx, err)
		problem := fmt.Sprint(err)
		if err != nil && problem != failed && ctx.Err() == nil && s.nc.IsConnected() {
			s.Diagnostics.Warn("cannot purge the stream", "stream", s.Name, "error", problem)
		}
		failed = problem
		if s.finished() {
			_ = s.js.DeleteConsumer(ctx, s.Name, s.marks.name)
			return
		}
	}
}

// finished reports whether the stream is closed, and the log files hold all of it for certain.
func (s *Stream) finished() bool {
	s.mu.Lock()
	info := s.info
	s.mu.Unlock()
	return isClosed(s.config) && (info.State.Msgs == 0 || info.State.Msgs == 1 && s.synced(info).Seq == info.State.LastSeq)
}

// synced is up to where no power cut takes the stream's records from the log files; zero when it is of another stream.
func (s *Stream) synced(info *jetstream.StreamInfo) Position {
	if at := s.Synced(); at.Stream == s.Name && at.Created.Equal(info.Created) {
		return at
	}
	return Position{}
}

// free deletes what the log files hold and no power cut takes from them any more: it exists nowhere else then.
func (s *Stream) free(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*requestTimeout) // a cluster waits 4 s for a consumer whose server is gone
	defer cancel()
	st, err := s.js.Stream(ctx, s.Name)
	if err != nil {
		return fmt.Errorf("find stream: %w", err)
	}
	info := st.CachedInfo()
	s.mu.Lock()
	s.info = info
	s.mu.Unlock()
	s.reportSettings(s.refuse(info.Config, s.config))
	synced := s.synced(info)
	consumers, err := s.consumers(ctx)
	if err != nil {
		return err
	}
	others, err := s.share(ctx, info, consumers, synced.Seq)
	if err != nil {
		return err
	}
	held := s.heldFrom(info, consumers, synced.Seq)
	if synced.Seq == 0 || info.State.Msgs == 0 {
		return nil
	}
	kept, err := s.keptFrom(ctx, info)
	if err != nil {
		return err
	}
	return s.purge(ctx, st, purgeLimits{synced: synced, logs: min(synced.Seq, others), readers: min(kept, held)})
}

// purgeLimits say how far a purge may go.
type purgeLimits struct {
	synced  Position // of our own log
	logs    uint64   // the last seq that all logs hold
	readers uint64   // the first seq that is retained for readers, as long as the workers have room
}

// purge deletes what nobody needs, and then as much of what readers need as it takes to give the workers their room.
// The server does not tell the sizes of messages, so it goes in steps and measures after each.
func (s *Stream) purge(ctx context.Context, st jetstream.Stream, limits purgeLimits) error {
	info := st.CachedInfo()
	first := info.State.FirstSeq
	for range purgeSteps {
		fits := fitsFrom(info.State, info.Config.MaxBytes/4*3)
		crowded := fits > info.State.FirstSeq
		// The last message stays: at the next start it tells this stream from another. It goes if it alone takes the room.
		most := limits.logs
		if crowded && info.State.Msgs == 1 {
			most++
		}
		until := min(most, max(limits.readers, min(fits, s.holds.after(first))))
		if until <= first {
			return nil
		}
		// A damaged stream may have given new messages the seqs of known ones. What stood before a message stands before it
		// still, so the last message that is synced vouches for all that is deleted.
		stored, err := s.storedAt(ctx, limits.synced.Seq)
		if err != nil || !stored.Equal(limits.synced.Time) {
			return err
		}
		options := []jetstream.StreamPurgeOpt{jetstream.WithPurgeSequence(until)}
		if s.shared() {
			options = append(options, jetstream.WithPurgeSubject(s.config.Subjects[0]))
		}
		if err := st.Purge(ctx, options...); err != nil {
			return fmt.Errorf("purge stream: %w", err)
		}
		s.reportOverrun(until)
		if !crowded {
			return nil
		}
		if info, err = st.Info(ctx); err != nil {
			return fmt.Errorf("read the stream's size: %w", err)
		}
		first = max(until, info.State.FirstSeq) // messages on others' subjects stay
	}
	return nil
}

// keptFrom is the seq from which on messages are kept for analysts. By size that is an estimate, from the mean size of a
// message. They never take more than half of the stream's room: the rest is for what the log files do not hold yet.
func (s *Stream) keptFrom(ctx context.Context, info *jetstream.StreamInfo) (uint64, error) {
	if s.Keep == (Keep{}) {
		return math.MaxUint64, nil
	}
	state := info.State
	room := s.Keep.Bytes
	if half := info.Config.MaxBytes / 2; half > 0 && (room == 0 || half < room) {
		room = half
	}
	from := fitsFrom(state, room)
	if s.Keep.Age > 0 && time.Since(s.aged) >= min(s.Keep.Age/50, 30*time.Second) {
		s.aged = time.Now()
		since := s.aged.Add(-s.Keep.Age)
		young, _, err := s.first(ctx, jetstream.ConsumerConfig{DeliverPolicy: jetstream.DeliverByStartTimePolicy, OptStartTime: &since})
		if err != nil {
			return 0, err
		}
		if young == 0 {
			young = state.LastSeq + 1
		}
		from = max(from, young)
	}
	return from, nil
}
