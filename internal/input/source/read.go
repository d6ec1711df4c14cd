package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/broker/streams"
)

const (
	// prefetchMessages and prefetchBytes bound what is on its way from the server; queueBytes what waits for the
	// writer, which is more than a group, so that the writer never waits for the server while there is something.
	prefetchMessages = 4096
	prefetchBytes    = 16 << 20
	queueBytes       = 24 << 20

	// heartbeat is how often an idle stream says that it is there. Silence of two means that the server hangs,
	// or has forgotten the consumer.
	heartbeat = 2 * time.Second

	// inactive is how long the server keeps a consumer that asks for nothing; longer than a writer usually
	// stalls, short enough that what a killed collector left is soon gone.
	inactive = time.Minute

	// ownConsumer is the description of a collector's own consumers.
	ownConsumer = "logbraid collector"
)

// run reads until ctx ends. When something is wrong it begins again after a pause.
func (s *Stream) run(ctx context.Context) {
	pause := backoff.Backoff{First: 20 * time.Millisecond, Max: time.Second}
	for ctx.Err() == nil {
		began := time.Now()
		err := s.readUntilReconnect(ctx)
		if ctx.Err() != nil {
			return
		}
		if !errors.Is(err, streams.ErrDoubted) {
			s.locator.Reset()
		}
		if !errors.Is(err, errRewound) && !errors.Is(err, errReconnected) && !errors.Is(err, errOvertaken) {
			s.setTrouble(err)
		}
		if time.Since(began) > pause.Max {
			pause.Reset()
		}
		select {
		case <-time.After(pause.Next()):
		case <-ctx.Done():
		}
	}
}

var (
	errRewound  = errors.New("the writer has rolled back")
	errReplaced = errors.New("the stream was recreated")
	errMissing  = errors.New("messages were lost between the server and the collector")

	errReconnected = errors.New("reconnected to the server")
)

// readUntilReconnect ends read when the connection is made again. A restarted server has forgotten the consumer and the
// open requests. Missed heartbeats show that late, and never while the connection keeps breaking: nats.go restarts their
// timer with each reconnect.
func (s *Stream) readUntilReconnect(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	connected := s.nc.StatusChanged(nats.CONNECTED)
	defer s.nc.RemoveStatusListener(connected) // closes it
	go func() {
		if _, ok := <-connected; ok {
			cancel(errReconnected)
		}
	}()
	err := s.read(ctx)
	return cmp.Or(context.Cause(ctx), err)
}

// read finds its place in the stream and reads until something is wrong.
//
// That is jetstream's ordered consumer: no acknowledgements, kept in the server's memory, and a new one as soon as a
// message is missing. But the library's own goes on by seq in whatever stream has the name by then, while here place
// looks first whether it is the stream that the log files know.
func (s *Stream) read(ctx context.Context) error {
	ctx, interrupt := context.WithCancel(ctx)
	defer interrupt()
	s.mu.Lock()
	s.interrupt = interrupt
	joins := s.at.Stream == ""
	s.mu.Unlock()
	if !s.nc.IsConnected() {
		return nats.ErrDisconnected
	}
	info, err := s.find(ctx)
	if info == nil {
		return err
	}
	s.reportSettings(err) // to its settings
	from, reading, err := s.place(ctx, info)
	if err != nil {
		return err
	}
	defer s.endRead()
	c, err := s.consumer(ctx, jetstream.ConsumerConfig{DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: from})
	if err != nil {
		return err
	}
	defer s.deleteConsumer(c)
	// The consumer goes away with its stream. But it may be of a stream that was made after find.
	if again, err := s.find(ctx); again == nil {
		return err
	} else if !again.Created.Equal(info.Created) {
		return errReplaced
	}
	messages, err := c.Messages(
		jetstream.PullMaxMessagesWithBytesLimit(streams.Batch(c, prefetchMessages), max(prefetchBytes, 2*int(s.nc.MaxPayload()))),
		jetstream.PullHeartbeat(heartbeat), jetstream.PullExpiry(30*time.Second),
		jetstream.WithMessagesErrOnMissingHeartbeat(true))
	if err != nil {
		return fmt.Errorf("read: %w", err)
	}
	defer messages.Stop()
	s.setTrouble(nil)
	filtered := c.CachedInfo().Config.FilterSubject != ""
	// No later message shows that the newest ones were deleted, as by a purge of one subject.
	checkEnd := func(pending uint64) {
		if end := info.State; pending == 0 && end.NumDeleted > 0 && from <= end.LastSeq && !filtered && !joins {
			s.Gap(end.LastSeq+1-from, "messages were purged before they were read")
			s.mu.Lock()
			s.purgedEnd = span{after: from - 1, last: end.LastSeq}
			s.mu.Unlock()
			from = end.LastSeq + 1
		}
	}
	checkEnd(c.CachedInfo().NumPending)
	for number := uint64(1); ; number++ {
		s.queue.awaitRoom(queueBytes, ctx.Done())
		m, err := messages.Next(jetstream.NextContext(ctx))
		if err != nil {
			return s.readError(reading, err)
		}
		meta, err := m.Metadata()
		if err != nil {
			return fmt.Errorf("read: %w", err)
		}
		if meta.Sequence.Consumer != number {
			return errMissing
		}
		if meta.Sequence.Stream != from {
			if err := s.checkOvertaken(ctx, from, number == 1); err != nil {
				return err
			}
		}
		// The server skips purged messages silently. For a new log that is no gap: another collector may have written them.
		if meta.Sequence.Stream != from && !filtered && !joins {
			s.Gap(meta.Sequence.Stream-min(from, meta.Sequence.Stream), "messages were purged before they were read")
		}
		from, joins = meta.Sequence.Stream+1, false
		checkEnd(meta.NumPending)
		next := NewMessage(m.Subject(), m.Headers(), m.Data())
		next.At = Position{Stream: s.Name, Created: info.Created, Seq: meta.Sequence.Stream, Time: meta.Timestamp.UTC()}
		next.reading = reading
		if s.stamp != nil {
			s.stamp(&next)
		}
		if !s.deliver(next) {
			return errRewound
		}
	}
}

func (s *Stream) readError(reading int, err error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reading != reading {
		return errRewound
	}
	return fmt.Errorf("read: %w", err)
}

// deliver puts a message into the queue, unless the writer has gone back meanwhile.
func (s *Stream) deliver(m Message) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reading != m.reading {
		return false
	}
	s.at, m.AfterPartner, s.skipped = m.At, s.skipped, false
	s.queue.pushStored(m)
	return true
}

// endRead is called when reading ends: the stream may be another by the time it is read again.
func (s *Stream) endRead() {
	s.mu.Lock()
	s.placed = false
	s.mu.Unlock()
}

// consumer makes one that keeps nothing on the disk and gives every message once. c says where it begins.
func (s *Stream) consumer(ctx context.Context, c jetstream.ConsumerConfig) (jetstream.Consumer, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	c.Description = ownConsumer
	c.AckPolicy = jetstream.AckNonePolicy
	c.MemoryStorage = true
	c.Replicas = 1
	s.mu.Lock()
	c.InactiveThreshold = streams.Inactive(s.info.Config, inactive)
	s.mu.Unlock()
	if s.shared() && !c.HeadersOnly {
		c.FilterSubject = s.config.Subjects[0]
	}
	made, err := s.js.CreateConsumer(ctx, s.Name, c)
	if err != nil {
		return nil, fmt.Errorf("create consumer: %w", explain(err, s.config))
	}
	return made, nil
}

// shared reports whether the stream takes subjects beside ours.
func (s *Stream) shared() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !streams.Partitioned(s.config) && !slices.Equal(s.info.Config.Subjects, s.config.Subjects)
}

// deleteConsumer deletes a consumer, without waiting for the answer: the server would do it by itself in a while.
func (s *Stream) deleteConsumer(c jetstream.Consumer) {
	if s.nc.IsConnected() {
		_ = s.nc.Publish(s.api("CONSUMER.DELETE."+s.Name+"."+c.CachedInfo().Name), nil)
	}
}
