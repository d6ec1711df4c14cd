package consumer

import (
	"cmp"
	"context"
	"strconv"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/base/wakeup"
)

const (
	// heartbeatInterval is the interval of an idle stream's heartbeats. Two missed ones end a cursor.
	heartbeatInterval = 2 * time.Second
	// pullExpiry is how long a request waits at the server.
	pullExpiry = 30 * time.Second
	// briefExpiry is that for a member that prefetches. Its pace may change, and it waits for the request when it closes.
	briefExpiry = 200 * time.Millisecond
	// pullAtLeastEvery shows the server and the collector a reader that is slowly working through its queue.
	pullAtLeastEvery = 10 * time.Second
)

// A prefetcher pulls a consumer's messages ahead of the reader, one request at a time. The iterator of nats.go will not
// do: its size is fixed, and it hides the waiting messages, which a member must keep in progress and give back.
type prefetcher struct {
	ctx     context.Context // its end stops the prefetching
	nc      *nats.Conn
	sub     *nats.Subscription
	subject string
	inbox   string // a request's number follows it
	kind    readerKind
	config  jetstream.ConsumerConfig
	wake    chan struct{} // holds a token when the server has sent something

	mu           sync.Mutex
	queue        []*nats.Msg
	queuedBytes  int
	received     uint64 // messages
	pace         pace
	open         *openRequest // nil: none
	requests     int
	requestedAt  time.Time
	readerWaits  bool
	nextIsLarge  bool // the next message did not fit into the last request
	redelivering bool // the last message had been delivered before
	err          error
}

func (f *feed) newPrefetcher(ctx context.Context, consumer *jetstream.ConsumerInfo) (*prefetcher, error) {
	nc := f.source.nc
	p := &prefetcher{
		ctx:     ctx,
		nc:      nc,
		subject: f.pullSubject(consumer.Name),
		inbox:   nc.NewInbox() + ".",
		kind:    f.kind(),
		config:  consumer.Config,
		wake:    make(chan struct{}, 1),
	}
	var err error
	p.sub, err = nc.Subscribe(p.inbox+"*", p.receive)
	return p, err
}

// next waits for a message. One goroutine at a time calls it. An error is final.
func (p *prefetcher) next() (*nats.Msg, error) {
	for p.ctx.Err() == nil {
		if m, err := p.take(); m != nil || err != nil {
			return m, err
		}
		select {
		case <-p.wake:
		case <-p.ctx.Done():
		case <-time.After(2 * heartbeatInterval):
			if !p.awaitInTransit() {
				return nil, jetstream.ErrNoHeartbeat
			}
		}
	}
	return nil, p.ctx.Err()
}

// awaitInTransit waits for what the server has sent so far, and reports whether any of it is for this prefetcher. Arriving
// bytes alone would not show that: a server that has lost the pull request still answers other requests.
func (p *prefetcher) awaitInTransit() bool {
	ctx, cancel := context.WithCancel(p.ctx)
	defer cancel()
	select {
	case <-p.wake:
		return true
	case <-ping(ctx, p.nc):
	}
	pending, _, _ := p.sub.Pending() // a message counts until receive has returned
	return pending > 0 || len(p.wake) > 0
}

// take returns the first message of the queue, if there is one, and requests more as needed.
func (p *prefetcher) take() (*nats.Msg, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.readerWaits = len(p.queue) == 0
	if p.readerWaits {
		p.refillLocked()
		return nil, p.err
	}
	m := p.queue[0]
	p.queue[0] = nil
	p.queue = p.queue[1:]
	p.queuedBytes -= m.Size()
	p.pace.add(m.Size())
	p.refillLocked()
	looksIdle := !p.kind.redelivers() && time.Since(p.requestedAt) > pullAtLeastEvery
	if looksIdle && p.queuedBytes < maxQueuedBytes {
		p.requestLocked(volume{messages: 1})
	}
	return m, nil
}

// refillLocked requests messages if the queue is running low.
func (p *prefetcher) refillLocked() {
	want, low := prefetchVolume(p.kind, p.pace.lastSecond(), p.config.MaxAckPending)
	if p.readerWaits {
		want.messages = max(want.messages, 1)
	}
	isLow := len(p.queue) <= low.messages && p.queuedBytes <= low.bytes
	if isLow && want.messages > 0 {
		p.requestLocked(want)
	}
}

// requestLocked sends a request within the consumer's limits, unless one is open.
func (p *prefetcher) requestLocked(want volume) {
	if p.open != nil || p.err != nil || p.ctx.Err() != nil {
		return
	}
	r := pullRequest{
		Batch:    atMost(want.messages, p.config.MaxRequestBatch),
		MaxBytes: atMost(want.bytes, p.config.MaxRequestMaxBytes),
		Expires:  atMost(pullExpiry, p.config.MaxRequestExpires),
	}
	if p.nextIsLarge {
		r.Batch = 1
	}
	if r.Batch == 1 || p.redelivering { // the server would move a redelivery that does not fit behind the others
		r.MaxBytes = 0
	}
	if p.kind.redelivers() && (r.Batch > 1 || !p.readerWaits) {
		r.Expires = min(r.Expires, briefExpiry)
	}
	if r.Expires >= 2*heartbeatInterval {
		r.Heartbeat = heartbeatInterval
	}
	p.sendLocked(r)
}

func (p *prefetcher) sendLocked(r pullRequest) {
	p.requests++
	p.requestedAt = time.Now()
	p.open = &openRequest{pullRequest: r, reply: p.inbox + strconv.Itoa(p.requests), ended: make(chan struct{})}
	p.err = r.send(p.nc, p.subject, p.open.reply)
}

// atMost applies a limit of the server, where 0 means none.
func atMost[T int | time.Duration](want, limit T) T { return min(want, cmp.Or(limit, want)) }

// receive takes a message or a status from the connection.
func (p *prefetcher) receive(m *nats.Msg) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case m.Reply != "": // only a stored message can be acknowledged
		p.enqueueLocked(m)
	case p.open != nil && m.Subject == p.open.reply:
		p.handleStatusLocked(m.Header)
	}
	wakeup.Send(p.wake)
}

func (p *prefetcher) enqueueLocked(m *nats.Msg) {
	p.queue = append(p.queue, m)
	p.queuedBytes += m.Size()
	p.received++
	p.readerWaits = false
	p.nextIsLarge = false
	if p.kind.redelivers() {
		meta, err := m.Metadata()
		p.redelivering = err == nil && meta.NumDelivered > 1
	}
	if r := p.open; r != nil {
		r.got.messages++
		r.got.bytes += m.Size()
		if r.isComplete() {
			p.endRequestLocked()
		}
	}
}

func (p *prefetcher) handleStatusLocked(h nats.Header) {
	if err := p.open.applyStatus(h); err != nil {
		p.err = err
	}
	if p.open.nothingFit {
		p.nextIsLarge = true
	}
	if p.err != nil || p.open.isComplete() {
		p.endRequestLocked()
	}
}

func (p *prefetcher) endRequestLocked() {
	close(p.open.ended)
	p.open = nil
	p.refillLocked()
}

func (p *prefetcher) receivedCount() uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.received
}

// queuedReplies returns the reply subjects of the messages that the reader has not taken.
func (p *prefetcher) queuedReplies() (replies []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, m := range p.queue {
		replies = append(replies, m.Reply)
	}
	return replies
}

// awaitBriefRequest waits for the messages that are on their way to a member. p.ctx must have ended.
func (p *prefetcher) awaitBriefRequest(ctx context.Context) {
	p.mu.Lock()
	r := p.open
	p.mu.Unlock()
	if r == nil || r.Expires > briefExpiry {
		return
	}
	select {
	case <-r.ended:
	case <-time.After(briefExpiry + time.Second/2):
	case <-ctx.Done():
	}
}

func (p *prefetcher) isRedelivering() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.redelivering
}

// fetchRedeliveries adds up to n messages to the queue, while the server redelivers. p.ctx must have ended.
func (p *prefetcher) fetchRedeliveries(ctx context.Context, n int) {
	for n > 0 && ctx.Err() == nil {
		r := pullRequest{Batch: atMost(n, p.config.MaxRequestBatch), Expires: atMost(briefExpiry, p.config.MaxRequestExpires)}
		p.mu.Lock()
		if p.open != nil || !p.redelivering {
			p.mu.Unlock()
			return
		}
		p.redelivering = false
		p.sendLocked(r)
		p.mu.Unlock()
		p.awaitBriefRequest(ctx)
		n -= r.Batch
	}
}

// unsubscribe also voids the open request.
func (p *prefetcher) unsubscribe() { _ = p.sub.Unsubscribe() }
