package consumer

import (
	"cmp"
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

// A reader's checkpoint is in the metadata of its consumer on the server. With ManualCommit that consumer
// delivers nothing and only holds the checkpoint: it would deliver no second message before the first is acknowledged.

// checkpointEvery is as often as the collector purges.
const checkpointEvery = time.Second

// partialCommitKey is the metadata key for how far a commit reached into the message after the checkpoint, as "RUN:SEQ".
const partialCommitKey = "logbraid-taken"

// processKey is the metadata key for the process that last saved the checkpoint of a Durable consumer.
const processKey = "logbraid-process"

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
		case <-f.checkpointCtx.Done():
			return
		}
		_ = f.sendAck(jetstream.Msg.InProgress)
		if f.isLive() { // without a current message, a pull shows the server that the reader is there
			f.mu.Lock()
			f.startPullLocked()
			f.mu.Unlock()
		}
		_ = f.saveCheckpoint(f.checkpointCtx, runSeq{}) // an old one only retains more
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
	cursorName := cmp.Or(f.currentCursor().ephemeralName, f.durableName)
	cursor, cursorErr := f.stream.Consumer(ctx, cursorName)
	stream, err := f.fetchStreamInfo(ctx)
	if err != nil {
		return err
	}
	// Fetched last, so that it shows the checkpoint of another process that has allowed a purge.
	holder, err := f.stream.Consumer(ctx, cmp.Or(f.durableName, cursorName))
	if err != nil {
		return err
	}
	info := holder.CachedInfo()
	saved, _ := streams.Checkpoint(info)

	f.mu.Lock()
	if !stream.Created.Equal(f.lastPos.Created) {
		f.mu.Unlock()
		return errors.New("it was deleted and recreated")
	}
	f.setClosedLocked(stream.Config.NoAck)
	f.pulledSeq = max(f.pulledSeq, saved)
	read := f.pulledSeq
	if cursorErr == nil {
		read = f.advanceLocked(cursor.CachedInfo(), stream)
	}
	if !f.isLive() { // the next process must get what this one has not finished
		if f.head != nil {
			read = min(read, f.head.seq-1)
		}
		if f.unreportedPurgeCount > 0 || f.streamChangeReason != "" {
			read = saved
		}
	}
	f.mu.Unlock()

	config := info.Config
	config.Metadata = map[string]string{}
	maps.Copy(config.Metadata, info.Config.Metadata)
	// Asked last: a record counts as uncommitted before its message is finished.
	if read > saved && !f.source.hasUncommitted.Load() {
		config.Metadata[streams.CheckpointKey] = strconv.FormatUint(read, 10)
	}
	if partial.run != "" {
		config.Metadata[partialCommitKey] = partial.run + ":" + strconv.FormatUint(partial.seq, 10)
	}
	if f.source.cfg.Durable != "" {
		f.warnIfShared(config.Metadata[processKey])
		config.Metadata[processKey] = f.source.processID
	}
	if !maps.Equal(config.Metadata, info.Config.Metadata) {
		_, err = f.stream.UpdateConsumer(ctx, config)
	}
	f.hasSigned = f.hasSigned || err == nil
	return err
}

// warnIfShared warns, once, of a process that has saved the checkpoint after this one. A predecessor that has ended
// does not do that, even if it was killed.
func (f *feed) warnIfShared(process string) {
	known := process == "" || process == f.source.processID || process == f.otherProcess
	if f.hasSigned && !known {
		f.otherProcess = process
		f.source.cfg.Diagnostics.Warn("another process is reading with the same durable name, so each may miss records: "+
			"give each its own name, or share the work in a group", "stream", f.name, "consumer", f.durableName)
	}
}

// stop deletes the cursor's own consumer. A durable feed saves its checkpoint first, and naks the current message so
// that the next process need not wait for it.
func (f *feed) stop(ctx context.Context) {
	c := f.currentCursor()
	c.messages.Stop()
	if !f.isLive() {
		_ = f.saveCheckpoint(ctx, runSeq{})
		_ = f.sendAck(jetstream.Msg.Nak)
	}
	if c.ephemeralName != "" {
		f.deleteConsumer(ctx, c.ephemeralName)
	}
}
