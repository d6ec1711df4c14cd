package consumer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/streams"
)

// A feed is one stream, read a message at a time.
type feed struct {
	of       *stream
	name     string
	subject  string
	durable  string // the name under which the server keeps the place; "": none
	exact    bool   // a skipped seq is checked for a purge at once
	stream   jetstream.Stream
	messages jetstream.MessagesContext
	life     context.Context
	end      context.CancelFunc

	stored uint64 // the stream's last seq at the previous checkpoint; owned by keep, then by leave

	mu      sync.Mutex
	pulling bool
	head    *pulled // not every part of it has been taken
	got     uint64  // every seq up to here was pulled, is not for us, or counts as purged
	purged  uint64  // messages of which the reader has not heard yet
	err     error
}

type pulled struct {
	jetstream.Msg
	message
	seq uint64
}

const (
	// clockSkew is how far a worker's clock may be ahead of the server's, where reading begins at a time.
	clockSkew = time.Minute
	// ackWait is when the server gives a message to another member of a group, or to the next process of a
	// durable consumer. While a reader takes its time, the message is kept in progress.
	ackWait = 6 * time.Second
	// prefetch is how many messages of a stream wait in this process; a message is a batch.
	prefetch = 16
	// checkpointEvery is as often as the collector purges.
	checkpointEvery = time.Second
)

// partitioned returns the subject as it is on a server that puts a partition after the prefix.
func (c Config) partitioned() string {
	if rest := strings.TrimPrefix(c.subject(), c.Prefix); rest != ".>" {
		return c.Prefix + ".*" + rest
	}
	return c.subject()
}

func (s *stream) newFeed(ctx context.Context, st jetstream.Stream, late bool) (*feed, error) {
	info := st.CachedInfo()
	f := &feed{of: s, name: info.Config.Name, stream: st, subject: s.cfg.subject(), durable: s.cfg.Durable + s.cfg.Group}
	if streams.Partitioned(info.Config) {
		f.subject = s.cfg.partitioned()
	}
	f.exact = s.cfg.Durable != "" || f.durable == "" && slices.Equal(info.Config.Subjects, []string{f.subject})
	from := jetstream.ConsumerConfig{DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: 1}
	switch {
	case late:
	case s.cfg.Since.IsZero(): // what is published from now on, also when the consumer is made again
		f.got = info.State.LastSeq
		from.OptStartSeq = f.got + 1
	default:
		f.got = removed(info.State)
		from = jetstream.ConsumerConfig{DeliverPolicy: jetstream.DeliverByStartTimePolicy, OptStartTime: new(s.cfg.Since.Add(-clockSkew))}
	}
	var c jetstream.Consumer
	var err error
	batch := 1 // what one member holds no other can have
	if f.durable != "" {
		c, err = f.resume(ctx, from)
	} else {
		batch = prefetch
		c, err = st.OrderedConsumer(ctx, jetstream.OrderedConsumerConfig{
			FilterSubjects: []string{f.subject}, DeliverPolicy: from.DeliverPolicy, OptStartSeq: from.OptStartSeq, OptStartTime: from.OptStartTime,
			InactiveThreshold: streams.Inactive(info.Config, 5*time.Minute),
		})
	}
	if err != nil {
		return nil, err
	}
	f.skip(info.State)
	if at := c.CachedInfo(); at != nil && at.NumAckPending == 0 {
		f.got = max(f.got, at.Delivered.Stream)
	}
	if f.messages, err = c.Messages(jetstream.PullMaxMessages(streams.Batch(c, batch))); err != nil {
		return nil, err
	}
	f.life, f.end = context.WithCancel(s.life)
	context.AfterFunc(f.life, f.messages.Stop)
	if f.durable != "" {
		s.tasks.Go(f.keep)
	}
	return f, nil
}

// resume finds the durable consumer, or creates it where want begins.
func (f *feed) resume(ctx context.Context, want jetstream.ConsumerConfig) (jetstream.Consumer, error) {
	alone := f.of.cfg.Durable != ""
	c, err := f.stream.Consumer(ctx, f.durable)
	if errors.Is(err, jetstream.ErrConsumerNotFound) {
		want.Durable, want.FilterSubject, want.AckPolicy, want.AckWait = f.durable, f.subject, jetstream.AckExplicitPolicy, ackWait
		want.Metadata = map[string]string{streams.CheckpointKey: strconv.FormatUint(f.got, 10)}
		if alone {
			// One at a time: what is unread when a process ends comes again before anything newer.
			want.MaxAckPending = 1
		}
		if c, err = f.stream.CreateConsumer(ctx, want); errors.Is(err, jetstream.ErrConsumerExists) { // another member was quicker
			c, err = f.stream.Consumer(ctx, f.durable)
		}
	}
	if err != nil {
		return nil, err
	}
	info := c.CachedInfo()
	switch have := info.Config; {
	case have.AckPolicy != jetstream.AckExplicitPolicy || alone && have.MaxAckPending != 1:
		return nil, fmt.Errorf("consumer %s was not made by logbraid in this way: it acknowledges differently; take another name, or delete it", info.Name)
	case have.FilterSubject != f.subject:
		return nil, fmt.Errorf("consumer %s reads %q, not %q: take another name, or delete it", info.Name, have.FilterSubject, f.subject)
	case have.InactiveThreshold > 0:
		f.of.cfg.Diagnostics.Warn("the server forgets this consumer's position when it is away for longer than the stream's inactive_threshold",
			"consumer", info.Name, "inactive_threshold", have.InactiveThreshold)
	}
	var known bool
	if f.got, known = streams.Checkpoint(info); !known { // of an earlier release
		f.got = max(info.AckFloor.Stream, removed(f.stream.CachedInfo().State))
	}
	return c, nil
}

// removed returns up to which seq a stream holds nothing.
func removed(state jetstream.StreamState) uint64 {
	if state.Msgs == 0 {
		return state.LastSeq
	}
	return state.FirstSeq - 1
}

// skip counts what the stream has removed beyond what we got.
func (f *feed) skip(state jetstream.StreamState) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.skipLocked(removed(state))
}

func (f *feed) skipLocked(gone uint64) {
	if gone > f.got {
		f.purged, f.got = f.purged+gone-f.got, gone
		f.of.kick()
	}
}

// peek returns the feed's next message, or the gap before it, or neither while it is being pulled.
func (f *feed) peek() (*pulled, *Gap, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if n := f.purged; n > 0 {
		f.purged = 0
		return nil, &Gap{Err: fmt.Errorf("up to %d batches were purged from stream %s before this consumer read them", n, f.name)}, nil
	}
	if f.head == nil && f.err == nil && !f.pulling {
		f.pulling = true
		go f.pull()
	}
	return f.head, nil, f.err
}

func (f *feed) pull() {
	defer f.of.kick()
	m, err := f.messages.Next()
	for errors.Is(err, jetstream.ErrNoHeartbeat) { // the server is away; the connection comes back by itself
		m, err = f.messages.Next()
	}
	var meta *jetstream.MsgMetadata
	if err == nil {
		meta, err = m.Metadata()
	}
	var gone uint64
	if err == nil && f.exact && meta.Sequence.Stream > f.reached()+1 {
		gone = meta.Sequence.Stream - 1
		if state, err := f.state(f.life); err == nil {
			gone = min(gone, removed(state)) // the rest is on others' subjects
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.pulling, f.err = false, err; err == nil {
		f.skipLocked(gone)
		f.head = &pulled{Msg: m, message: messageOf(m.Subject(), m.Headers(), m.Data(), meta.Timestamp), seq: meta.Sequence.Stream}
		if f.of.cfg.Group == "" { // a group gets on by its checkpoint
			f.got = max(f.got, f.head.seq)
		}
	}
}

func (f *feed) reached() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.got
}

func (f *feed) state(ctx context.Context) (jetstream.StreamState, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	st, err := f.of.js.Stream(ctx, f.name)
	if err != nil {
		return jetstream.StreamState{}, err
	}
	return st.CachedInfo().State, nil
}

// done acknowledges the message of which everything has been taken. An acknowledgement that gets lost brings the
// message again, which the tracker drops.
func (f *feed) done() {
	f.withHead(jetstream.Msg.Ack)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.head = nil
}

func (f *feed) withHead(answer func(jetstream.Msg) error) {
	f.mu.Lock()
	head := f.head
	f.mu.Unlock()
	if head != nil && f.durable != "" {
		_ = answer(head.Msg)
	}
}

// keep tells the server that a message is still being read, and the collector what it may purge.
func (f *feed) keep() {
	for {
		select {
		case <-time.After(checkpointEvery):
		case <-f.life.Done():
			return
		}
		f.withHead(jetstream.Msg.InProgress)
		_ = f.checkpoint(f.life) // an old one only retains more
	}
}

// checkpoint moves the checkpoint to the ack floor, but never past a purge of which the reader has not heard.
func (f *feed) checkpoint(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, ackWait/2)
	defer cancel()
	c, err := f.stream.Consumer(ctx, f.durable)
	if err != nil {
		return err
	}
	state, err := f.state(ctx) // second, so that it shows any purge that has moved the ack floor
	if err != nil {
		return err
	}
	info := c.CachedInfo()
	saved, _ := streams.Checkpoint(info)
	read := info.AckFloor.Stream
	if info.NumPending == 0 && info.NumAckPending == 0 {
		read = max(read, f.stored) // all on others' subjects
	}
	f.stored = state.LastSeq

	f.mu.Lock()
	f.got = max(f.got, saved)
	f.skipLocked(removed(state))
	if read = max(read, removed(state)); f.head != nil {
		read = min(read, f.head.seq-1)
	}
	f.got = max(f.got, read)
	unheard := f.purged > 0
	f.mu.Unlock()
	if unheard || read <= saved {
		return nil
	}
	config := info.Config
	config.Metadata = map[string]string{}
	maps.Copy(config.Metadata, info.Config.Metadata)
	config.Metadata[streams.CheckpointKey] = strconv.FormatUint(read, 10)
	_, err = f.stream.UpdateConsumer(ctx, config)
	return err
}

// leave gives back the message in hand, so that the next process need not wait for it.
func (f *feed) leave(ctx context.Context) {
	if f.durable != "" {
		f.messages.Stop()
		_ = f.checkpoint(ctx)
		f.withHead(jetstream.Msg.Nak)
	}
}
