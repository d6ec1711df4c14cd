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
	// prefetchMessages and prefetchBytes limit what is in flight from the server, and maxQueuedBytes what is queued for the writer.
	// maxQueuedBytes exceeds one group, so the writer never waits for the server while there is a backlog.
	prefetchMessages = 4096
	prefetchBytes    = 16 << 20
	maxQueuedBytes   = 24 << 20

	// heartbeatInterval is the interval of an idle consumer's heartbeats. Two missed ones mean that the server hangs, or has lost the
	// consumer.
	heartbeatInterval = 2 * time.Second

	// inactiveThreshold is how long the server keeps an idle consumer. It is longer than a usual stall of the writer, and short enough
	// that a killed collector's consumers soon expire.
	inactiveThreshold = time.Minute

	// consumerDescription is the description of a collector's own consumers.
	consumerDescription = "logbraid collector"
)

// run reads until ctx ends. After an error it retries with backoff.
func (s *Stream) run(ctx context.Context) {
	pause := backoff.Backoff{First: 20 * time.Millisecond, Max: time.Second}
	for ctx.Err() == nil {
		began := time.Now()
		err := s.readUntilReconnect(ctx)
		if ctx.Err() != nil {
			return
		}
		if !errors.Is(err, streams.ErrMaybeStale) {
			s.locator.Reset()
		}
		outdated := errors.Is(err, errPartnerAhead) || errors.Is(err, streams.ErrPurgedMeanwhile)
		if !errors.Is(err, errRewound) && !errors.Is(err, errReconnected) && !outdated {
			s.setReadErr(err)
		}
		if time.Since(began) > pause.Max {
			pause.Reset()
		}
		backoff.Wait(ctx, pause.Next())
	}
}

var (
	// errRewound ends a read after any jump of the cursor; see the table in cursor.go.
	errRewound       = errors.New("the writer has rolled back")
	errReplaced      = errors.New("the stream was recreated")
	errLostInTransit = errors.New("messages were lost between the server and the collector")

	errReconnected = errors.New("reconnected to the server")
)

// readUntilReconnect calls read, and cancels it after a reconnect. A restarted server has lost the consumer and the pending
// pull requests. Missed heartbeats reveal that late, and never while the connection keeps breaking, because nats.go restarts
// their timer with each reconnect.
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

// read finds its position in the stream, and reads until an error occurs.
//
// It works like jetstream's ordered consumer: no acknowledgements, kept in the server's memory, and recreated as soon as a
// message is missing. But the library's consumer resumes by seq in whatever stream has the name by then. Here findResumeSeq first
// checks that it is still the stream that the log files came from.
func (s *Stream) read(ctx context.Context) error {
	ctx, interrupt := context.WithCancel(ctx)
	defer interrupt()
	s.mu.Lock()
	s.cancelRead = interrupt
	newLog := s.cursor.read.Stream == ""
	s.mu.Unlock()
	if !s.nc.IsConnected() {
		return nats.ErrDisconnected
	}
	info, err := s.ensureStream(ctx)
	if info == nil {
		return err
	}
	s.reportBadSettings(err) // with info, an error is about the stream's settings
	from, generation, err := s.findResumeSeq(ctx, info)
	if err != nil {
		return err
	}
	defer s.markPositionUnverified()
	c, err := s.createConsumer(ctx, jetstream.ConsumerConfig{
		DeliverPolicy: jetstream.DeliverByStartSequencePolicy,
		OptStartSeq:   from,
		FilterSubject: s.subjectFilter(),
	})
	if err != nil {
		return err
	}
	defer s.deleteConsumer(c)
	// A consumer is deleted with its stream. But the stream may have been recreated between ensureStream and the consumer's creation.
	if current, err := s.ensureStream(ctx); current == nil {
		return err
	} else if !current.Created.Equal(info.Created) {
		return errReplaced
	}
	messages, err := c.Messages(
		jetstream.PullMaxMessagesWithBytesLimit(streams.ClampBatchSize(c, prefetchMessages), max(prefetchBytes, 2*int(s.nc.MaxPayload()))),
		jetstream.PullHeartbeat(heartbeatInterval), jetstream.PullExpiry(30*time.Second),
		jetstream.WithMessagesErrOnMissingHeartbeat(true))
	if err != nil {
		return fmt.Errorf("read: %w", err)
	}
	defer messages.Stop()
	s.setReadErr(nil)
	filtered := c.CachedInfo().Config.FilterSubject != ""
	// If the newest messages were deleted, as by a purge of one subject, no later message reveals the gap.
	checkEnd := func(pending uint64) {
		end := info.State
		endDeleted := pending == 0 && end.NumDeleted > 0 && from <= end.LastSeq
		if endDeleted && !filtered && !newLog {
			s.OnGap(end.LastSeq+1-from, "messages were purged before they were read")
			s.mu.Lock()
			s.cursor.purgedTail = seqRange{after: from - 1, last: end.LastSeq}
			s.mu.Unlock()
			from = end.LastSeq + 1
		}
	}
	checkEnd(c.CachedInfo().NumPending)
	skips := skipChecker{stream: s, consumer: c.CachedInfo()}
	for number := uint64(1); ; number++ {
		s.queue.awaitSpace(maxQueuedBytes, ctx.Done())
		m, err := messages.Next(jetstream.NextContext(ctx))
		if err != nil {
			return s.wrapReadError(generation, err)
		}
		meta, err := m.Metadata()
		if err != nil {
			return fmt.Errorf("read: %w", err)
		}
		if meta.Sequence.Consumer != number {
			return errLostInTransit
		}
		if meta.Sequence.Stream != from {
			if err := skips.check(ctx, from, number); err != nil {
				return err
			}
		}
		// The server skips purged messages silently. For a new log that is not a gap: another collector may have written them.
		if meta.Sequence.Stream != from && !filtered && !newLog {
			s.OnGap(meta.Sequence.Stream-min(from, meta.Sequence.Stream), "messages were purged before they were read")
		}
		from = meta.Sequence.Stream + 1
		newLog = false
		checkEnd(meta.NumPending)
		next := NewMessage(m.Subject(), m.Headers(), m.Data())
		next.Position = Position{Stream: s.Name, Created: info.Created, Seq: meta.Sequence.Stream, Time: meta.Timestamp.UTC()}
		next.generation = generation
		if s.annotate != nil {
			s.annotate(&next)
		}
		if !s.enqueue(next) {
			return errRewound
		}
	}
}

// A skipChecker finds out whether the seqs that one consumer skips were purged by a failover partner. In a stream with
// other subjects any message may follow a skip, so one answer must serve all that are prefetched.
type skipChecker struct {
	stream   *Stream
	consumer *jetstream.ConsumerInfo
	checked  uint64 // no purge lies before any of so many deliveries
}

// check is called when the delivery with this number is not the message at seq.
func (k *skipChecker) check(ctx context.Context, seq, number uint64) error {
	if k.stream.Failover && k.consumer.Config.FilterSubject != "" && number > max(1, k.checked) {
		k.checked = k.countDeliveriesWhileStored(ctx, seq-1)
	}
	if number <= k.checked {
		return nil
	}
	return k.stream.checkPartnerAhead(ctx, seq, number == 1)
}

// countDeliveriesWhileStored returns how many messages the consumer has delivered, or 0 if a purge may have passed seq.
func (k *skipChecker) countDeliveriesWhileStored(ctx context.Context, seq uint64) uint64 {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	c, err := k.stream.js.Consumer(ctx, k.stream.Name, k.consumer.Name)
	if err != nil {
		return 0
	}
	if stored, err := k.stream.fetchStoredAt(ctx, seq); err != nil || stored.IsZero() {
		return 0
	}
	return c.CachedInfo().Delivered.Consumer
}

func (s *Stream) wrapReadError(generation int, err error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cursor.generation != generation {
		return errRewound
	}
	return fmt.Errorf("read: %w", err)
}

// enqueue queues a message, unless the cursor has jumped since it was read.
func (s *Stream) enqueue(m Message) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cursor.generation != m.generation {
		return false
	}
	s.cursor.read = m.Position
	m.AfterFailoverSkip = s.cursor.afterFailoverSkip
	s.cursor.afterFailoverSkip = false
	s.queue.pushFromStream(m)
	return true
}

// markPositionUnverified is called when reading ends: the stream may be replaced before it is read again.
func (s *Stream) markPositionUnverified() {
	s.mu.Lock()
	s.cursor.verified = false
	s.mu.Unlock()
}

// createConsumer creates an in-memory consumer that delivers each message once. c selects the messages.
func (s *Stream) createConsumer(ctx context.Context, c jetstream.ConsumerConfig) (jetstream.Consumer, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	c.Description = consumerDescription
	c.AckPolicy = jetstream.AckNonePolicy
	c.MemoryStorage = true
	c.Replicas = 1
	s.mu.Lock()
	c.InactiveThreshold = streams.ClampInactiveThreshold(s.info.Config, inactiveThreshold)
	s.mu.Unlock()
	consumer, err := s.js.CreateConsumer(ctx, s.Name, c)
	if err != nil {
		return nil, fmt.Errorf("create consumer: %w", withRemedy(err, s.config))
	}
	return consumer, nil
}

// subjectFilter returns the filter that selects our messages, or "" if the stream has no other subjects.
func (s *Stream) subjectFilter() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if streams.IsPartitioned(s.config) || slices.Equal(s.info.Config.Subjects, s.config.Subjects) {
		return ""
	}
	return s.config.Subjects[0]
}

// deleteConsumer deletes a consumer without waiting for the reply; it would expire anyway.
func (s *Stream) deleteConsumer(c jetstream.Consumer) {
	if s.nc.IsConnected() {
		_ = s.nc.Publish(s.apiSubject("CONSUMER.DELETE."+s.Name+"."+c.CachedInfo().Name), nil)
	}
}
