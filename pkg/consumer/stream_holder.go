package consumer

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// The holder of a Durable or a Group is the server's consumer of that name.

const (
	// sinceKey is the metadata key for the Config.Since of the first start.
	sinceKey = "logbraid-since"
	// apiLevelKey is the metadata key in which the server reports its JetStream API level.
	apiLevelKey = "_nats.level"
	// resetAPILevel is that of nats-server 2.14, the first that can reset a consumer.
	resetAPILevel = 4
	// defaultMaxAckPending is the server's limit for a consumer if the operator has set none.
	defaultMaxAckPending = 1000
)

// A mismatchError reports that a durable consumer exists with other settings. Retrying does not help.
type mismatchError struct{ error }

// ensureHolder finds the holder, or creates it.
func (f *feed) ensureHolder(ctx context.Context, from startPoint) error {
	exclusive := f.kind() != groupMember
	if exclusive && from.streamChangeReason != "" { // if it has outlived the change, its position means nothing
		if err := f.stream.DeleteConsumer(ctx, f.durableName); err != nil && !errors.Is(err, jetstream.ErrConsumerNotFound) {
			return err
		}
	}
	c, err := f.stream.Consumer(ctx, f.durableName)
	if errors.Is(err, jetstream.ErrConsumerNotFound) {
		if !from.time.IsZero() {
			f.checkSinceIsKept()
		}
		c, err = f.stream.CreateConsumer(ctx, f.holderConfig(from))
		if errors.Is(err, jetstream.ErrConsumerExists) { // another member was quicker
			c, err = f.stream.Consumer(ctx, f.durableName)
		}
	}
	if err != nil {
		return err
	}
	info := c.CachedInfo()
	switch have := info.Config; {
	case have.AckPolicy != jetstream.AckExplicitPolicy || exclusive && have.MaxAckPending != 1:
		return mismatchError{fmt.Errorf(
			"consumer %s exists with incompatible acknowledgement settings: use another name, or delete it",
			info.Name)}
	case have.FilterSubject != f.subject:
		return mismatchError{fmt.Errorf("consumer %s reads %q, not %q: use another name, or delete it",
			info.Name, have.FilterSubject, f.subject)}
	case have.InactiveThreshold > 0 && from.isFirstAttach:
		f.source.cfg.Diagnostics.Warn(
			"the server deletes this consumer's position if it is inactive for longer than the stream's inactive_threshold",
			"consumer", info.Name, "inactive_threshold", have.InactiveThreshold)
	}
	f.setHolder(c)
	f.resetUnanswered = false
	f.liftAckLimit(ctx)
	return nil
}

func (f *feed) holderConfig(from startPoint) jetstream.ConsumerConfig {
	if !from.isFirstAttach && from.streamChangeReason == "" { // it was deleted while the feed was reading
		f.mu.Lock()
		f.markHandledLocked()
		from.afterSeq = f.handledSeq
		f.mu.Unlock()
	}
	config := f.consumerConfig(from)
	config.Durable = f.durableName
	config.AckPolicy = jetstream.AckExplicitPolicy
	config.AckWait = ackWait
	config.Metadata = map[string]string{streams.CheckpointKey: strconv.FormatUint(from.afterSeq, 10)}
	if since := f.source.since; !since.IsZero() {
		config.Metadata[sinceKey] = since.UTC().Format(time.RFC3339Nano)
	}
	if f.kind() != groupMember {
		// For a serial reader: what is unread when a process ends comes again before anything newer.
		config.MaxAckPending = 1
	}
	return config
}

func (f *feed) setHolder(c jetstream.Consumer) {
	f.holder = c.CachedInfo()
	f.holderFetchedAt = time.Now()
}

// updateHolder ignores the info in the reply: a restarted server answers the first update with the state at its start.
func (f *feed) updateHolder(ctx context.Context, config jetstream.ConsumerConfig) error {
	if _, err := f.stream.UpdateConsumer(ctx, config); err != nil {
		return err
	}
	f.holder.Config = config
	return nil
}

// findFirstStart reports whether a reader of this name has read one of the streams before, and adopts its Since.
func (s *streamSource) findFirstStart(ctx context.Context, in []jetstream.Stream) (found bool, _ error) {
	for _, st := range in {
		holder, err := st.Consumer(ctx, s.cfg.durableName())
		if errors.Is(err, jetstream.ErrConsumerNotFound) {
			continue
		} else if err != nil {
			return false, err
		}
		found = true
		s.since = storedSince(holder.CachedInfo().Config)
		if !s.since.IsZero() {
			break
		}
	}
	return found, nil
}

func storedSince(holder jetstream.ConsumerConfig) time.Time {
	if since, err := time.Parse(time.RFC3339Nano, holder.Metadata[sinceKey]); err == nil {
		return since
	}
	if holder.OptStartTime != nil { // a stored holder may lack sinceKey
		return holder.OptStartTime.Add(maxClockSkew)
	}
	return time.Time{}
}

// maintainHolder does what follows a checkpoint. No record depends on it. The caller holds checkpointLock.
func (f *feed) maintainHolder(ctx context.Context) {
	f.liftAckLimit(ctx) // another member's checkpoint may have restored it
	if f.kind() != durableReader {
		return
	}
	if f.holder.Config.InactiveThreshold > 0 { // a request counts as activity, even one into which no message fits
		nc := f.source.nc
		_ = pullRequest{Batch: 1, MaxBytes: 1, Expires: briefExpiry}.send(nc, f.pullSubject(f.durableName), nc.NewInbox())
	}
	f.resetHolder(ctx)
}

// liftAckLimit removes the server's default limit from a group, or one member's prefetched or uncommitted messages
// could stop all members. Any other limit is the operator's.
func (f *feed) liftAckLimit(ctx context.Context) {
	config := f.holder.Config
	if f.kind() != groupMember || config.MaxAckPending != defaultMaxAckPending {
		return
	}
	config.MaxAckPending = -1
	_ = f.updateHolder(ctx, config) // the next checkpoint tries again
}

// resetHolder moves the holder's own position to the checkpoint, if the server and the role allow that. A serial reader
// resumes from there, and the server's tools count the backlog from there.
func (f *feed) resetHolder(ctx context.Context) {
	level, _ := strconv.Atoi(f.holder.Config.Metadata[apiLevelKey])
	if level < resetAPILevel || f.resetUnanswered || f.source.resetting.current().isDenied() {
		return
	}
	saved, _ := streams.Checkpoint(f.holder)
	hasBacklog := f.holder.NumPending > 0 || f.holder.NumAckPending > 0
	if hasBacklog && resumeAfterSeq(f.holder) < saved {
		_, err := f.stream.ResetConsumerToSequence(f.source.resetting.current().bind(ctx), f.durableName, saved+1)
		f.resetUnanswered = errors.Is(err, context.DeadlineExceeded) // a leaf node may drop it, and commits would wait
	}
}
