package consumer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// A durable consumer's checkpoint is in the metadata of its consumer on the server. With ManualCommit that consumer
// delivers nothing and only holds the checkpoint: it would deliver no second message before the first is acknowledged.

// checkpointEvery is as often as the collector purges.
const checkpointEvery = time.Second

// partialCommitKey is the metadata key for how far a commit reached into the message after the checkpoint, as "RUN:SEQ".
const partialCommitKey = "logbraid-taken"

// A runSeq identifies the records of a run up to a seq.
type runSeq struct {
	run string
	seq uint64
}

func parseRunSeq(text string) runSeq {
	run, number, _ := strings.Cut(text, ":")
	seq, _ := strconv.ParseUint(number, 10, 64) // 0 skips nothing
	return runSeq{run, seq}
}

// trimCommitted removes those records from an item.
func (r runSeq) trimCommitted(p item) item {
	sameRun := r.run != "" && p.gap == nil && p.run.id.Run == r.run
	if !sameRun || p.prevSeq >= r.seq {
		return p
	}
	p.lines, p.count = wire.LinesAfter(p.lines, r.seq)
	p.prevSeq = min(r.seq, p.lastSeq)
	return p
}

// commit saves the checkpoints after all that the reader has taken. rest is what it has left of the last item.
func (s *streamSource) commit(ctx context.Context, rest item) error {
	var partial runSeq
	switch {
	case s.current == nil:
	case len(rest.lines) == 0 && len(s.pendingItems) == 0:
		if err := s.current.sendAck(func(m jetstream.Msg) error { return m.DoubleAck(ctx) }); err != nil {
			return err
		}
		s.current.ackCurrent()
		s.current = nil
	case rest.gap == nil && rest.run != nil:
		partial = runSeq{rest.run.id.Run, rest.prevSeq}
	}
	s.hasUncommitted.Store(false)
	for _, f := range s.allFeeds() {
		if err := f.saveCheckpoint(ctx, partial); err != nil {
			return fmt.Errorf("stream %s: %w", f.name, err)
		}
	}
	return nil
}

// checkpointLoop periodically marks the current message as in progress, and saves the checkpoint so that the collector can purge.
func (f *feed) checkpointLoop() {
	for {
		select {
		case <-time.After(checkpointEvery):
		case <-f.ctx.Done():
			return
		}
		_ = f.sendAck(jetstream.Msg.InProgress)
		if !f.source.hasUncommitted.Load() {
			_ = f.saveCheckpoint(f.ctx, runSeq{}) // an old one only retains more
		}
	}
}

func (f *feed) lockDurable(ctx context.Context) error {
	select {
	case f.durableLock <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (f *feed) unlockDurable() { <-f.durableLock }

// saveCheckpoint advances the checkpoint past the finished messages, but never past a gap that has not been reported to the
// reader.
func (f *feed) saveCheckpoint(ctx context.Context, partial runSeq) error {
	ctx, cancel := context.WithTimeout(ctx, ackWait/2)
	defer cancel()
	if err := f.lockDurable(ctx); err != nil {
		return err
	}
	defer f.unlockDurable()
	c, err := f.stream.Consumer(ctx, f.durableName)
	if err != nil {
		return err
	}
	info := c.CachedInfo()
	read, idle := f.fetchFinishedSeq(ctx, info)
	stream, err := f.fetchStreamInfo(ctx) // last, so that it shows any purge that has moved the ack floor
	if err != nil {
		return err
	}
	saved, _ := streams.Checkpoint(info)
	removed := streams.LastRemovedSeq(stream.State)

	f.mu.Lock()
	if !stream.Created.Equal(f.lastPos.Created) {
		f.mu.Unlock()
		return errors.New("it was deleted and recreated")
	}
	if idle {
		read = max(read, f.lastStoredSeq) // all on others' subjects
	}
	f.lastStoredSeq, f.pulledSeq = stream.State.LastSeq, max(f.pulledSeq, saved)
	f.addPurgedLocked(removed)
	read = max(read, removed)
	if f.head != nil {
		read = min(read, f.head.seq-1)
	}
	f.pulledSeq = max(f.pulledSeq, read)
	unreported := f.unreportedPurgeCount > 0 || f.streamChangeReason != ""
	f.mu.Unlock()

	config := info.Config
	config.Metadata = map[string]string{}
	maps.Copy(config.Metadata, info.Config.Metadata)
	// Asked last: a record counts as uncommitted before its message is finished.
	if read > saved && !unreported && !f.source.hasUncommitted.Load() {
		config.Metadata[streams.CheckpointKey] = strconv.FormatUint(read, 10)
	}
	if partial.run != "" {
		config.Metadata[partialCommitKey] = partial.run + ":" + strconv.FormatUint(partial.seq, 10)
	}
	if !maps.Equal(config.Metadata, info.Config.Metadata) {
		_, err = f.stream.UpdateConsumer(ctx, config)
	}
	return err
}

// fetchFinishedSeq returns up to which seq the messages were pulled or acknowledged, and whether none is left for this feed.
func (f *feed) fetchFinishedSeq(ctx context.Context, durable *jetstream.ConsumerInfo) (seq uint64, idle bool) {
	if f.usesAcks {
		return durable.AckFloor.Stream, durable.NumPending == 0 && durable.NumAckPending == 0
	}
	f.mu.Lock()
	seq, name, pulled := f.pulledSeq, f.cursor.ephemeralName, f.cursor.pulledCount
	f.mu.Unlock()
	c, err := f.stream.Consumer(ctx, name)
	return seq, err == nil && c.CachedInfo().NumPending == 0 && c.CachedInfo().Delivered.Consumer == pulled
}

// stopDurable naks the current message, so that the next process need not wait for it.
func (f *feed) stopDurable(ctx context.Context) {
	if f.durableName != "" {
		f.mu.Lock()
		c := f.cursor
		f.mu.Unlock()
		c.messages.Stop()
		_ = f.saveCheckpoint(ctx, runSeq{})
		_ = f.sendAck(jetstream.Msg.Nak)
	}
}
