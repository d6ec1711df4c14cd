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
	// ackWait is when the server gives a message to another member of a group, or to the next process of a
	// durable consumer. While a reader takes its time, the message is kept in progress.
	ackWait = 6 * time.Second
	// prefetch is how many messages of a stream wait in this process; a message is a batch.
	prefetch = 16
	// heartbeatInterval is the interval of an idle stream's heartbeats. Two missed ones end a cursor.
	heartbeatInterval = 2 * time.Second
	// liveThreshold is how long the server keeps the consumer of a live reader that it does not hear from.
	liveThreshold = 30 * time.Second
)

// A pullCursor reads through one consumer of the server, until anything is wrong or the connection is made again. The
// ordered consumer of nats.go will not do: it resumes by seq in whatever stream has the name by then.
type pullCursor struct {
	ephemeralName string // of a consumer that ends with the cursor; "": it is the durable one
	messages      jetstream.MessagesContext
	ctx           context.Context
	cancel        context.CancelFunc
	pulledCount   uint64      // messages; only pull changes it, under feed.mu
	checkedCount  uint64      // no purge lies before any of so many messages; owned by pull
	waiting       waitingPull // guarded by feed.mu
}

func (c *pullCursor) next() (jetstream.Msg, *jetstream.MsgMetadata, error) {
	m, err := c.messages.Next(jetstream.NextContext(c.ctx))
	if err != nil {
		return nil, nil, err
	}
	meta, err := m.Metadata()
	if err == nil && c.ephemeralName != "" && meta.Sequence.Consumer != c.pulledCount+1 {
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

// attach gives the feed a cursor in the stream that info describes.
func (f *feed) attach(ctx context.Context, info *jetstream.StreamInfo, from startPoint) (err error) {
	c := &pullCursor{}
	var consumer jetstream.Consumer
	var partial runSeq
	removed := streams.LastRemovedSeq(info.State)
	if f.durableName != "" {
		consumer, err = f.ensureDurable(ctx, from)
		if err != nil {
			return err
		}
		durable := consumer.CachedInfo()
		saved, known := streams.Checkpoint(durable)
		if !known { // of an earlier release
			saved = max(durable.AckFloor.Stream, removed)
		}
		if from.isFirstAttach {
			from.afterSeq, partial = saved, parseRunSeq(durable.Config.Metadata[partialCommitKey])
		}
		from.afterSeq, from.time = max(from.afterSeq, saved), time.Time{}
	}
	purged := removed - min(removed, from.afterSeq)
	from.afterSeq = max(from.afterSeq, removed, resumeAfterSeq(consumer))
	batch := 1 // what one member holds no other can have
	if !f.usesAcks {
		consumer, err = f.createCursorConsumer(ctx, info, from)
		if err != nil {
			return err
		}
		batch, c.ephemeralName = prefetch, consumer.CachedInfo().Name
		if !from.time.IsZero() { // otherwise the server has skipped only what was purged meanwhile, which is a gap
			from.afterSeq = max(from.afterSeq, resumeAfterSeq(consumer))
			f.warnIfSincePurged()
		}
	}
	// The consumer goes away with its stream. But it may be of a stream that was made after info.
	if current, err := f.fetchStreamInfo(ctx); err != nil {
		return err
	} else if !current.Created.Equal(info.Created) {
		return fmt.Errorf("it was recreated concurrently: %w", jetstream.ErrStreamNotFound)
	}
	c.messages, err = consumer.Messages(jetstream.PullMaxMessages(streams.ClampBatchSize(consumer, batch)),
		jetstream.PullHeartbeat(heartbeatInterval), jetstream.WithMessagesErrOnMissingHeartbeat(true))
	if err != nil {
		return err
	}
	lifetime := f.ctx
	if _, holdsCheckpoint := streams.Checkpoint(consumer.CachedInfo()); holdsCheckpoint {
		lifetime = f.checkpointCtx
	}
	c.ctx, c.cancel = context.WithCancel(lifetime)
	context.AfterFunc(c.ctx, c.messages.Stop)

	f.mu.Lock()
	defer f.mu.Unlock()
	if from.isFirstAttach {
		f.partialCommit = partial
	}
	if from.streamChangeReason != "" {
		f.streamChangeReason = from.streamChangeReason
		f.lastStoredSeq = 0
		f.lastPos = streams.Position{Stream: f.name, Created: info.Created}
	}
	f.cursor, f.pulledSeq, f.unreportedPurgeCount = c, from.afterSeq, f.unreportedPurgeCount+purged
	f.source.notify()
	return nil
}

// resumeAfterSeq returns the seq after which a consumer delivers next; 0 if it has a message to deliver again, or is nil.
func resumeAfterSeq(c jetstream.Consumer) uint64 {
	if c == nil || c.CachedInfo().NumAckPending > 0 {
		return 0
	}
	return c.CachedInfo().Delivered.Stream
}

// createCursorConsumer makes a consumer that ends with its cursor. That of a live reader also holds the checkpoint. Its
// acknowledgements cause no redelivery: they keep the server from deleting it while the reader takes its time.
func (f *feed) createCursorConsumer(
	ctx context.Context, info *jetstream.StreamInfo, from startPoint,
) (jetstream.Consumer, error) {
	c := f.consumerConfig(from)
	if !f.isLive() || f.source.checkpointing.isDenied() {
		return f.createEphemeral(ctx, info, c)
	}
	c.Durable, c.MemoryStorage, c.Replicas = "live-"+rand.Text(), true, 1
	c.AckPolicy, c.AckWait, c.MaxDeliver = jetstream.AckExplicitPolicy, ackWait, 1
	c.MaxAckPending = -1 // prefetch is the limit, also if a leaf node drops the acknowledgements
	c.InactiveThreshold = streams.ClampInactiveThreshold(info.Config, liveThreshold)
	c.Metadata = map[string]string{streams.LiveKey: "true", streams.CheckpointKey: strconv.FormatUint(from.afterSeq, 10)}
	return f.stream.CreateConsumer(ctx, c)
}

// createEphemeral makes a consumer that keeps nothing on the disk and gives every message once.
func (f *feed) createEphemeral(ctx context.Context, info *jetstream.StreamInfo, c jetstream.ConsumerConfig) (jetstream.Consumer, error) {
	c.AckPolicy, c.MemoryStorage, c.Replicas = jetstream.AckNonePolicy, true, 1
	c.InactiveThreshold = streams.ClampInactiveThreshold(info.Config, 5*time.Minute)
	return f.stream.CreateConsumer(ctx, c)
}

// A mismatchError reports that a durable consumer exists with other settings. Retrying does not help.
type mismatchError struct{ error }

// ensureDurable finds the durable consumer, or creates it.
func (f *feed) ensureDurable(ctx context.Context, from startPoint) (jetstream.Consumer, error) {
	exclusive := f.source.cfg.Durable != ""
	if exclusive && from.streamChangeReason != "" { // if it has outlived the change, its position means nothing
		if err := f.stream.DeleteConsumer(ctx, f.durableName); err != nil && !errors.Is(err, jetstream.ErrConsumerNotFound) {
			return nil, err
		}
	}
	c, err := f.stream.Consumer(ctx, f.durableName)
	if errors.Is(err, jetstream.ErrConsumerNotFound) {
		want := f.consumerConfig(from)
		want.Durable, want.AckPolicy, want.AckWait = f.durableName, jetstream.AckExplicitPolicy, ackWait
		want.Metadata = map[string]string{streams.CheckpointKey: strconv.FormatUint(from.afterSeq, 10)}
		if exclusive {
			// One at a time: what is unread when a process ends comes again before anything newer.
			want.MaxAckPending = 1
		}
		if !from.time.IsZero() {
			f.warnIfSincePurged()
		}
		c, err = f.stream.CreateConsumer(ctx, want)
		if errors.Is(err, jetstream.ErrConsumerExists) { // another member was quicker
			c, err = f.stream.Consumer(ctx, f.durableName)
		}
	}
	if err != nil {
		return nil, err
	}
	info := c.CachedInfo()
	switch have := info.Config; {
	case have.AckPolicy != jetstream.AckExplicitPolicy || exclusive && have.MaxAckPending != 1:
		return nil, mismatchError{fmt.Errorf(
			"consumer %s exists with incompatible acknowledgement settings: use another name, or delete it",
			info.Name)}
	case have.FilterSubject != f.subject:
		return nil, mismatchError{fmt.Errorf("consumer %s reads %q, not %q: use another name, or delete it",
			info.Name, have.FilterSubject, f.subject)}
	case have.InactiveThreshold > 0 && from.isFirstAttach:
		f.source.cfg.Diagnostics.Warn(
			"the server deletes this consumer's position if it is inactive for longer than the stream's inactive_threshold",
			"consumer", info.Name, "inactive_threshold", have.InactiveThreshold)
	}
	return c, nil
}

// reattach replaces a cursor that has failed. It waits for the server and the stream; an error is final.
func (f *feed) reattach(old *pullCursor) (*pullCursor, error) {
	old.cancel()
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
	ctx, cancel := context.WithTimeout(f.ctx, 2*requestTimeout)
	defer cancel()
	if err := f.lockDurable(ctx); err != nil {
		return err
	}
	defer f.unlockDurable()
	info, err := f.fetchStreamInfo(ctx)
	if err != nil {
		return err
	}
	if old.ephemeralName != "" {
		f.deleteConsumer(ctx, old.ephemeralName)
	}
	f.mu.Lock()
	at := f.lastPos
	if at.Seq < f.pulledSeq {
		at.Seq, at.Time = f.pulledSeq, time.Time{}
	}
	from := startPoint{afterSeq: f.pulledSeq}
	f.mu.Unlock()
	resume, err := f.locator.Locate(at, info, func(seq uint64) (time.Time, error) { return f.fetchStoredAt(ctx, info, seq) })
	if err != nil {
		return err
	}
	if resume.MismatchReason != "" && resume.MissedMessages == 0 { // attach counts a purge
		from = startPoint{afterSeq: resume.From - 1, streamChangeReason: resume.MismatchReason}
	}
	return f.attach(ctx, info, from)
}

func (f *feed) fetchStoredAt(ctx context.Context, info *jetstream.StreamInfo, seq uint64) (time.Time, error) {
	config := f.consumerConfig(startPoint{afterSeq: seq - 1})
	config.HeadersOnly = true
	c, err := f.createEphemeral(ctx, info, config)
	if err != nil {
		return time.Time{}, err
	}
	defer f.deleteConsumer(ctx, c.CachedInfo().Name)
	first, stored, err := streams.FetchFirstSeqAndTime(ctx, c)
	if first != seq {
		return time.Time{}, err
	}
	return stored, err
}

// deleteConsumer deletes an ephemeral consumer. If that fails, the server does it in a while.
func (f *feed) deleteConsumer(ctx context.Context, name string) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_ = f.stream.DeleteConsumer(f.source.deleting.bind(ctx), name)
}

// interrupt ends the feed's cursor, so that it rechecks the stream.
func (f *feed) interrupt() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.cursor.cancel()
}
