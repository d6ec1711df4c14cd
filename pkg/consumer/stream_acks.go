package consumer

import (
	"context"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
)

// ackWait is when the server gives a message to another member of a group. While a member is connected, it keeps its
// messages in progress, so a slow handler causes no redelivery. It gives them back only when it closes or reconnects,
// because another member would get them out of order.
const ackWait = 6 * time.Second

// An ackType is what is sent to a message's reply subject. The subject alone is kept of a message that awaits a commit.
type ackType string

const (
	ackDone       ackType = "+ACK"
	ackInProgress ackType = "+WPI"
	ackRedeliver  ackType = "-NAK"
)

// sendAcks does not wait for the server. An acknowledgement that gets lost only brings a message again.
func (f *feed) sendAcks(ack ackType, replies ...string) error {
	for _, reply := range replies {
		if err := f.source.nc.Publish(reply, []byte(ack)); err != nil {
			return err
		}
	}
	return nil
}

// sendAcksAndWait takes one round trip: the server handles a consumer's acknowledgements in order.
func (f *feed) sendAcksAndWait(ctx context.Context, ack ackType, replies ...string) error {
	if len(replies) == 0 {
		return nil
	}
	last := len(replies) - 1
	if err := f.sendAcks(ack, replies[:last]...); err != nil {
		return err
	}
	_, err := f.source.nc.RequestWithContext(ctx, replies[last], []byte(ack))
	return err
}

// finishHead drops the message of which everything has been taken, and acknowledges it now or at the next commit.
func (f *feed) finishHead(awaitsCommit bool) {
	kind := f.kind()
	deferAck := awaitsCommit && kind.redelivers()
	f.mu.Lock()
	reply := f.head.reply
	f.head = nil
	if deferAck {
		f.uncommittedAcks = append(f.uncommittedAcks, reply)
	}
	f.mu.Unlock()
	switch {
	case deferAck:
	case kind == liveReader && !f.hasAcked.Load():
		f.sendFirstAck(reply)
	case kind == liveReader || kind.redelivers():
		_ = f.sendAcks(ackDone, reply)
	}
}

// ackCommitted acknowledges what commits have covered. The caller holds checkpointLock, and has checked that the stream
// is the same: in another one the reply subjects would name other messages.
func (f *feed) ackCommitted(ctx context.Context) error {
	f.mu.Lock()
	replies := f.committedAcks
	f.mu.Unlock()
	if err := f.sendAcksAndWait(ctx, ackDone, replies...); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.committedAcks = f.committedAcks[len(replies):]
	return nil
}

// unackedReplies returns the reply subjects of all messages that this process holds, in order.
func (f *feed) unackedReplies() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	replies := slices.Concat(f.committedAcks, f.uncommittedAcks)
	if f.head != nil {
		replies = append(replies, f.head.reply)
	}
	return append(replies, f.cursor.messages.queuedReplies()...)
}

// giveBack has the server redeliver what this process holds, in order. The server appends that to its queue of
// redeliveries, so what a predecessor has left in there is fetched first, and given back too.
func (f *feed) giveBack(ctx context.Context, p *prefetcher) {
	p.awaitBriefRequest(ctx)
	if p.isRedelivering() {
		if holder, err := f.stream.Consumer(ctx, f.durableName); err == nil {
			p.fetchRedeliveries(ctx, holder.CachedInfo().NumAckPending-len(f.unackedReplies()))
		}
	}
	p.unsubscribe()
	f.redeliver(ctx, f.unackedReplies())
}

// redeliver gives messages back after their prefetcher has unsubscribed.
func (f *feed) redeliver(ctx context.Context, replies []string) {
	if len(replies) > 1 {
		// This makes the server drop the void request, for which it would move the first message behind the others.
		_, _ = f.stream.Consumer(ctx, f.durableName)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second) // they are sent even if time is up
	defer cancel()
	_ = f.sendAcksAndWait(ctx, ackRedeliver, replies...)
}

// inProgressLoop keeps the server from redelivering what this process holds, however slow the reader is.
func (f *feed) inProgressLoop() {
	for backoff.Wait(f.ctx, ackWait/3) {
		if f.kind().redelivers() && f.source.nc.IsConnected() {
			_ = f.sendAcks(ackInProgress, f.unackedReplies()...)
		}
	}
}

// keepLiveConsumer shows the server that a live reader is there: by its current message, or else by a pull.
func (f *feed) keepLiveConsumer() {
	f.mu.Lock()
	head := f.head
	f.startPullLocked()
	f.mu.Unlock()
	if head != nil {
		_ = f.sendAcks(ackInProgress, head.reply)
	}
}
