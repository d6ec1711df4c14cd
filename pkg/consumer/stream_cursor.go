package consumer

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/broker/streams"
)

const (
	// cursorThreshold is how long the server keeps the own consumer of a reader that it does not hear from.
	cursorThreshold = 30 * time.Second
	// narrowThreshold is that for a narrow reader, which is silent between its pulls and has no other hold.
	narrowThreshold = 5 * time.Minute
)

// A pullCursor reads through one consumer of the server, until anything is wrong or the connection is made again. The
// ordered consumer of nats.go will not do: it resumes by seq in whatever stream has the name by then.
type pullCursor struct {
	ownConsumer string // the name of a consumer that ends with the cursor; "": it reads through the holder
	messages    *prefetcher
	ctx         context.Context
	cancel      context.CancelFunc
	pulledCount uint64      // messages; only pull changes it, under feed.mu
	checked     purgeCheck  // guarded by feed.mu
	waiting     waitingPull // likewise
}

func (c *pullCursor) next() (*nats.Msg, *nats.MsgMetadata, error) {
	m, err := c.messages.next()
	if err != nil {
		return nil, nil, err
	}
	meta, err := m.Metadata()
	if err == nil && c.ownConsumer != "" && meta.Sequence.Consumer != c.pulledCount+1 {
		err = errors.New("messages from the server were lost in transit")
	}
	return m, meta, err
}

// A startPoint is where a cursor begins, unless a durable consumer has a saved position.
type startPoint struct {
	afterSeq           uint64
	time               time.Time // if not zero, the first message from then on
	isFirstAttach      bool      // the feed is new
	streamChangeReason string    // why the stream is not the one that the feed has read
}

func (f *feed) consumerConfig(from startPoint) jetstream.ConsumerConfig {
	if !from.time.IsZero() {
		return jetstream.ConsumerConfig{
			FilterSubject: f.subject,
			DeliverPolicy: jetstream.DeliverByStartTimePolicy,
			OptStartTime:  &from.time,
		}
	}
	return jetstream.ConsumerConfig{
		FilterSubject: f.subject,
		DeliverPolicy: jetstream.DeliverByStartSequencePolicy,
		OptStartSeq:   from.afterSeq + 1,
	}
}

// attach gives the feed a cursor in the stream that info describes. The caller holds checkpointLock, or the feed is new.
func (f *feed) attach(ctx context.Context, info *jetstream.StreamInfo, from startPoint) error {
	f.renewCheckpointing()
	removed := streams.LastRemovedSeq(info.State)
	var holderSeq uint64
	if f.kind().resumes() {
		if err := f.ensureHolder(ctx, from); err != nil {
			return err
		}
		if from.isFirstAttach && f.kind() == durableReader && f.wasTruncated(ctx) {
			return f.attach(ctx, info, startPoint{afterSeq: removed, streamChangeReason: "it has lost its last messages"})
		}
		saved, known := streams.Checkpoint(f.holder)
		if !known { // a stored holder may have only its acknowledgements
			saved = max(f.holder.AckFloor.Stream, removed)
		}
		if from.isFirstAttach {
			from.afterSeq = saved
			f.handledSeq = saved
			f.inheritedPartial = f.savedPartial()
		}
		from.afterSeq = max(from.afterSeq, saved)
		from.time = time.Time{}
		holderSeq = resumeAfterSeq(f.holder)
	}
	purged := removed - min(removed, from.afterSeq)
	from.afterSeq = max(from.afterSeq, removed, holderSeq)
	consumer, err := f.cursorConsumer(ctx, info, from)
	if err != nil {
		return err
	}
	if !from.time.IsZero() { // otherwise the server has skipped only what was purged meanwhile, which is a gap
		from.afterSeq = max(from.afterSeq, resumeAfterSeq(consumer))
		f.checkSinceIsKept()
	}
	// The consumer goes away with its stream. But it may be of a stream that was made after info.
	if current, err := f.fetchStreamInfo(ctx); err != nil {
		return err
	} else if !current.Created.Equal(info.Created) {
		return fmt.Errorf("it was recreated concurrently: %w", jetstream.ErrStreamNotFound)
	}
	c, err := f.newCursor(consumer)
	if err != nil {
		return err
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	if from.streamChangeReason != "" {
		f.streamChangeReason = from.streamChangeReason
		f.lastStoredSeq = 0
		f.handledSeq = 0
		f.uncommittedAcks = nil
		f.committedAcks = nil
		f.lastPos = streams.Position{Stream: f.name, Created: info.Created}
	}
	f.cursor = c
	f.pulledSeq = from.afterSeq
	f.unreportedPurgeCount += purged
	f.source.notify()
	return nil
}

func (f *feed) newCursor(consumer *jetstream.ConsumerInfo) (_ *pullCursor, err error) {
	c := &pullCursor{}
	if consumer.Name != f.durableName {
		c.ownConsumer = consumer.Name
	}
	c.ctx, c.cancel = context.WithCancel(f.ctx)
	if _, holdsCheckpoint := streams.Checkpoint(consumer); holdsCheckpoint {
		c.ctx = f.checkpointing.Load().bind(c.ctx)
	}
	c.messages, err = f.newPrefetcher(c.ctx, consumer)
	if err != nil {
		c.cancel()
		return nil, err
	}
	return c, nil
}

// resumeAfterSeq returns the seq up to which a consumer delivers nothing any more.
func resumeAfterSeq(c *jetstream.ConsumerInfo) uint64 {
	if c.NumAckPending > 0 {
		return c.AckFloor.Stream
	}
	return c.Delivered.Stream
}

// cursorConsumer returns the consumer that a new cursor reads through: one that it creates, or the holder.
func (f *feed) cursorConsumer(ctx context.Context, info *jetstream.StreamInfo, from startPoint) (*jetstream.ConsumerInfo, error) {
	config := f.ephemeralConfig(info, from)
	switch f.kind() {
	case groupMember:
		return f.holder, nil
	case durableReader, serialReader:
		config.Metadata = map[string]string{streams.CursorKey: f.durableName}
		return f.createOrUseHolder(ctx, config)
	case narrowReader:
		config.InactiveThreshold = streams.ClampInactiveThreshold(info.Config, narrowThreshold)
	case liveReader:
		config.Durable = "live-" + rand.Text()
		config.AckPolicy = jetstream.AckExplicitPolicy
		config.AckWait = ackWait
		config.MaxDeliver = 1
		config.MaxAckPending = -1 // prefetching is the limit, also if a leaf node drops the acknowledgements
		config.Metadata = map[string]string{
			streams.LiveKey:       "true",
			streams.CheckpointKey: strconv.FormatUint(from.afterSeq, 10),
			streams.ProgressKey:   f.source.progress(),
		}
	}
	return f.createConsumer(ctx, config)
}

func (f *feed) createConsumer(ctx context.Context, config jetstream.ConsumerConfig) (*jetstream.ConsumerInfo, error) {
	c, err := f.stream.CreateConsumer(ctx, config)
	if err != nil {
		return nil, err
	}
	return c.CachedInfo(), nil
}

// ephemeralConfig describes a consumer that keeps nothing on the disk and gives every message once.
func (f *feed) ephemeralConfig(info *jetstream.StreamInfo, from startPoint) jetstream.ConsumerConfig {
	config := f.consumerConfig(from)
	config.AckPolicy = jetstream.AckNonePolicy
	config.MemoryStorage = true
	config.Replicas = 1
	config.InactiveThreshold = streams.ClampInactiveThreshold(info.Config, cursorThreshold)
	return config
}

// reattach replaces a cursor that has failed. It waits for the server and the stream; an error is final.
func (f *feed) reattach(old *pullCursor) (*pullCursor, error) {
	old.cancel()
	old.messages.unsubscribe()
	lastLogged := ""
	pause := backoff.Backoff{First: retryInterval / 20, Max: retryInterval}
	for {
		select {
		case <-time.After(pause.Next()):
		case <-f.ctx.Done():
			return nil, errClosed
		}
		err := f.locateAndAttach(old)
		switch {
		case err == nil:
			f.mu.Lock()
			defer f.mu.Unlock()
			return f.cursor, nil
		case f.ctx.Err() != nil:
			return nil, errClosed
		case f.source.nc.IsClosed():
			return nil, errors.Join(nats.ErrConnectionClosed, f.source.nc.LastError())
		case errors.As(err, new(mismatchError)), errors.Is(err, jetstream.ErrStreamNotFound) && len(f.source.allFeeds()) > 1:
			return nil, err
		case errors.Is(err, streams.ErrPurgedMeanwhile):
			continue
		case !errors.Is(err, streams.ErrMaybeStale):
			f.locator.Reset()
		}
		if err.Error() != lastLogged && f.source.nc.IsConnected() {
			lastLogged = err.Error()
			f.source.cfg.Diagnostics.Warn("the stream cannot be read; retrying", "stream", f.name, "error", err)
		}
	}
}

// locateAndAttach finds the feed's position in the stream as it is now, and attaches there.
func (f *feed) locateAndAttach(old *pullCursor) error {
	ctx, cancel := f.source.withTimeout(f.ctx, 2*requestTimeout)
	defer cancel()
	if err := f.lockCheckpoint(ctx); err != nil {
		return err
	}
	defer f.unlockCheckpoint()
	info, err := f.fetchStreamInfo(ctx)
	if err != nil {
		return err
	}
	if old.ownConsumer != "" {
		f.deleteConsumer(ctx, old.ownConsumer)
	}
	f.mu.Lock()
	at := f.lastPos
	if at.Seq < f.pulledSeq {
		at.Seq = f.pulledSeq
		at.Time = time.Time{}
	}
	from := startPoint{afterSeq: f.pulledSeq}
	f.mu.Unlock()
	resume, err := f.locator.Locate(at, info, func(seq uint64) (time.Time, error) { return f.fetchStoredAt(ctx, info, seq) })
	if err != nil {
		return err
	}
	if resume.MismatchReason != "" && resume.MissedMessages == 0 { // attach counts a purge
		from = startPoint{afterSeq: resume.From - 1, streamChangeReason: resume.MismatchReason}
	} else if f.kind().redelivers() {
		f.redeliver(ctx, old.messages.queuedReplies()) // so that they come before newer ones
	}
	return f.attach(ctx, info, from)
}

// fetchStoredAt returns when a message that info covers was stored; zero if it was deleted from among the others.
func (f *feed) fetchStoredAt(ctx context.Context, info *jetstream.StreamInfo, seq uint64) (time.Time, error) {
	config := f.ephemeralConfig(info, startPoint{afterSeq: seq - 1})
	config.HeadersOnly = true
	c, err := f.stream.CreateConsumer(ctx, config)
	if err != nil {
		return time.Time{}, err
	}
	defer f.deleteConsumer(ctx, c.CachedInfo().Name)
	first, stored, err := streams.FetchFirstSeqAndTime(ctx, c)
	if err != nil || first == seq {
		return stored, err
	}
	return time.Time{}, streams.CheckPurged(ctx, f.source.js, f.name, seq)
}

// deleteConsumer deletes an ephemeral consumer. If that fails, the server does it in a while.
func (f *feed) deleteConsumer(ctx context.Context, name string) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_ = f.stream.DeleteConsumer(f.source.deleting.current().bind(ctx), name)
}

// interrupt ends the feed's cursor, so that it rechecks the stream.
func (f *feed) interrupt() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.cursor.cancel()
}
