package consumer

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"strconv"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// A reader's checkpoint is in the metadata of a consumer on the server, the holder. The collector purges behind it: see
// internal/input/source/holds.go.

// checkpointEvery is as often as the collector purges.
const checkpointEvery = time.Second

// processKey is the metadata key for the process that last saved the checkpoint of a Durable consumer.
const processKey = "logbraid-process"

// checkpointTimeout is how long saving a checkpoint may take.
const checkpointTimeout = 3 * time.Second

var errStreamRecreated = errors.New("it was deleted and recreated")

// checkpointLoop periodically saves the checkpoint, so that the collector can purge and a kill repeats little.
func (f *feed) checkpointLoop() {
	ticker := time.NewTicker(checkpointEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-f.ctx.Done():
			return
		}
		if f.kind() == narrowReader {
			continue
		}
		if f.kind() == liveReader {
			f.keepLiveConsumer()
		}
		ctx, cancel := context.WithCancel(f.ctx)
		_ = f.saveCheckpoint(f.checkpointing.Load().bind(ctx)) // an old one only retains more
		cancel()
	}
}

func (f *feed) lockCheckpoint(ctx context.Context) error {
	select {
	case f.checkpointLock <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (f *feed) unlockCheckpoint() { <-f.checkpointLock }

// saveCheckpoint compares the feed with the server, and advances the checkpoint past the handled messages.
func (f *feed) saveCheckpoint(ctx context.Context) error {
	ctx, cancel := f.source.withTimeout(ctx, checkpointTimeout)
	defer cancel()
	if err := f.lockCheckpoint(ctx); err != nil {
		return err
	}
	defer f.unlockCheckpoint()
	if err := f.refresh(ctx); err != nil {
		return err
	}
	if err := f.ackCommitted(ctx); err != nil {
		return err
	}
	if err := f.writeCheckpoint(ctx); err != nil {
		return err
	}
	f.maintainHolder(ctx)
	return nil
}

// refresh fetches the holder, and moves the feed over purged messages and other subjects. The caller holds checkpointLock.
func (f *feed) refresh(ctx context.Context) error {
	c := f.currentCursor()
	received := c.messages.receivedCount()
	cursorName := cmp.Or(c.ownConsumer, f.durableName)
	cursor, cursorErr := f.stream.Consumer(ctx, cursorName)
	stream, err := f.fetchSameStream(ctx)
	if err != nil {
		return err
	}
	// Fetched last, so that it shows the checkpoint of another process that has allowed a purge.
	holder, err := f.stream.Consumer(ctx, cmp.Or(f.durableName, cursorName))
	if errors.Is(err, jetstream.ErrConsumerNotFound) && f.kind().resumes() {
		f.interrupt() // the next cursor creates it again
	}
	if err != nil {
		return err
	}
	f.setHolder(holder)
	saved, _ := streams.Checkpoint(f.holder)

	f.mu.Lock()
	defer f.mu.Unlock()
	f.confirmPartialLocked()
	f.setClosedLocked(stream.Config.NoAck)
	f.pulledSeq = max(f.pulledSeq, saved)
	if removed := streams.LastRemovedSeq(stream.State); removed <= f.pulledSeq {
		c.checked = purgeCheck{received: received, removedSeq: removed}
	}
	if cursorErr == nil {
		f.advanceLocked(cursor.CachedInfo(), stream)
	}
	f.markHandledLocked()
	return nil
}

// fetchSameStream returns the stream's info, or an error if that is no longer the stream that was read.
func (f *feed) fetchSameStream(ctx context.Context) (*jetstream.StreamInfo, error) {
	stream, err := f.fetchStreamInfo(ctx)
	if err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if stream.Created.Equal(f.lastPos.Created) {
		return stream, nil
	}
	if f.kind().redelivers() { // its prefetched messages must not be acknowledged in the new stream
		f.cursor.cancel()
	}
	return nil, errStreamRecreated
}

// markHandledLocked advances handledSeq and unsavedPartial. The next process must get what this one has not finished or
// committed, and any gap that it has not reported.
func (f *feed) markHandledLocked() {
	f.setUnsavedPartialLocked(f.source.itemProgress.toSave())
	switch {
	case !f.kind().resumes():
		f.handledSeq = f.pulledSeq
	case f.source.hasUncommitted.Load(), f.unreportedPurgeCount > 0, f.streamChangeReason != "":
	case f.head != nil:
		f.handledSeq = max(f.handledSeq, min(f.pulledSeq, f.head.seq-1))
	default:
		f.handledSeq = max(f.handledSeq, f.pulledSeq)
	}
}

// writeCheckpoint updates the holder's metadata, if anything has changed. The caller holds checkpointLock.
func (f *feed) writeCheckpoint(ctx context.Context) error {
	f.mu.Lock()
	handled := f.handledSeq
	partial := f.unsavedPartial
	last := f.lastPos
	f.mu.Unlock()

	config := f.holder.Config
	config.Metadata = map[string]string{}
	maps.Copy(config.Metadata, f.holder.Config.Metadata)
	if saved, _ := streams.Checkpoint(f.holder); handled > saved {
		config.Metadata[streams.CheckpointKey] = strconv.FormatUint(handled, 10)
		if f.source.cfg.Durable != "" && !last.Time.IsZero() {
			config.Metadata[lastMessageKey] = formatLastMessage(last)
		}
	}
	if partial.run != "" {
		config.Metadata[f.kind().partialKey()] = partial.String()
	}
	switch f.kind() {
	case liveReader:
		config.Metadata[streams.ProgressKey] = f.source.progress()
	case durableReader, serialReader:
		f.warnIfShared(config.Metadata[processKey])
		config.Metadata[processKey] = f.source.processID
	}
	if !maps.Equal(config.Metadata, f.holder.Config.Metadata) {
		if err := f.updateHolder(ctx, config); err != nil {
			return err
		}
	}
	f.hasSigned = true
	return nil
}

// warnIfShared warns, once, of a process that has saved the checkpoint after this one. A predecessor that has ended
// does not do that, even if it was killed.
//
// Two processes with one Durable name may overlap during a rolling restart. They share the checkpoint, but not the
// work. A process that starts before every server of a cluster has applied a checkpoint may resume at the previous one.
func (f *feed) warnIfShared(process string) {
	known := process == "" || process == f.source.processID || process == f.otherProcess
	if f.hasSigned && !known {
		f.otherProcess = process
		f.source.cfg.Diagnostics.Warn("another process is reading with the same durable name, so each may repeat or miss records: "+
			"give each its own name, or share the work in a group", "stream", f.name, "consumer", f.durableName)
	}
}

// stop saves the checkpoint, and deletes the cursor's own consumer. A member gives its messages back, so that the
// others need not wait for them.
func (f *feed) stop(ctx context.Context) {
	c := f.currentCursor()
	if f.kind().resumes() {
		_ = f.saveCheckpoint(ctx)
	}
	if f.kind().redelivers() {
		f.giveBack(ctx, c.messages)
	}
	if c.ownConsumer != "" {
		f.deleteConsumer(ctx, c.ownConsumer)
	}
}
