package sender

import (
	"fmt"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/internal/base/outagelog"
	"github.com/logbraid/logbraid/internal/base/ratelimit"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/pkg/natsserver"
)

// A Target specifies where batches are sent, and how. The tags name the settings.
type Target struct {
	NATS natsserver.Config
	// Prefix is the first token of the subjects. Empty: the prefix that the buffer's owner used.
	Prefix string `envconfig:"LOGBRAID_PREFIX"`
	// Stream is the stream that the collector reads, and that may acknowledge on its behalf. Empty: "LOGS".
	Stream string `envconfig:"LOGBRAID_STREAM"`
	// BatchCompression is "s2", or "none"; empty: none.
	BatchCompression string `envconfig:"LOGBRAID_BATCH_COMPRESSION"`
	Diagnostics      *slog.Logger
}

// DefaultBatchSize is the message size limit in bytes where none is set.
const DefaultBatchSize = 1 << 20

// MinBatchSize is the smallest usable message size limit, in bytes.
const MinBatchSize = 1 << 10

// A Link is a connection to the server with an inbox for replies. It is not safe for concurrent use.
//
// nats.go closes a connection permanently when the server reports an error that reconnecting cannot fix, such as
// "Maximum Payload Violation". The link then opens a new connection, which learns the new limit.
type Link struct {
	target      Target
	hooks       natsconn.Hooks
	warnLimiter ratelimit.Limiter
	payload     natsconn.PayloadWatch
	upAtStart   atomic.Bool

	nc            *nats.Conn
	inbox         string
	replyID       uint64 // of the last reply subject
	replies       chan *nats.Msg
	statusChanges chan nats.Status // connected, reconnected, or permanently closed
}

// Connect returns after the first connection attempt, which takes two seconds if the server does not respond. It
// retries in the background.
func Connect(to Target, hooks natsconn.Hooks) (*Link, error) {
	l := &Link{target: to, hooks: hooks}
	return l, l.connect()
}

// ConnectWithin is like Connect, but waits at most d for the server. ready waits for the first attempt to finish; call
// it before any use of the link other than [Link.NewSender].
func ConnectWithin(d time.Duration, to Target, hooks natsconn.Hooks) (_ *Link, ready func() error, _ error) {
	dialing, done := make(chan struct{}), make(chan struct{})
	hooks.Dialing = sync.OnceFunc(func() { close(dialing) })
	l := &Link{target: to, hooks: hooks}
	var err error
	go func() {
		defer close(done)
		err = l.connect()
		l.upAtStart.Store(err == nil && l.nc.IsConnected())
	}()
	ready = func() error { <-done; return err }
	select {
	case <-done:
	case <-dialing: // configuration errors occur before dialing
		select {
		case <-done:
		case <-time.After(d):
			return l, ready, nil
		}
	}
	return l, ready, err
}

// UpAtStart reports whether the first attempt of [ConnectWithin] has succeeded by now. Any goroutine may call it.
func (l *Link) UpAtStart() bool { return l.upAtStart.Load() }

func (l *Link) connect() error {
	l.hooks.Payload = &l.payload
	l.hooks.Effect = "records are buffered"
	nc, err := natsconn.Connect(l.target.NATS, l.target.Diagnostics, l.hooks)
	if err != nil {
		return err
	}
	natsconn.Require(nc, natsconn.Inboxes)
	// Each message has its own reply subject, INBOX.N, so that a reply to an older message can be recognized. One reply
	// is expected at a time; the channel also has room for replies to resent copies.
	inbox, replies := nc.NewInbox(), make(chan *nats.Msg, 64)
	if _, err := nc.ChanSubscribe(inbox+".*", replies); err != nil {
		natsconn.Close(nc)
		return fmt.Errorf("subscribe to acknowledgements: %w", err)
	}
	l.nc, l.inbox, l.replies = nc, inbox, replies
	l.statusChanges = nc.StatusChanged(nats.CONNECTED, nats.CLOSED)
	return nil
}

// reconnectIfClosed opens a new connection if nats.go has closed this one permanently. out is the message that was in
// flight.
func (l *Link) reconnectIfClosed(out *batchMessage) {
	if !l.nc.IsClosed() {
		return
	}
	if err := l.connect(); err != nil {
		if l.warnLimiter.Allow(warnEvery) {
			// A credentials file may be missing, for example. The connection is retried with the message.
			note := diagnostics.Note{Msg: "cannot reconnect to NATS; records are buffered", Cause: err.Error()}
			l.target.Diagnostics.WarnContext(note.In(outagelog.Warning()), "reconnect to NATS", "error", err)
		}
		return
	}
	out.msg.Reply = l.nextReplySubject()
	natsconn.AwaitLimits(l.nc)
}

// nextReplySubject returns an unused reply subject. Several buffers may be drained over one link, and a PubAck does not
// identify its run.
func (l *Link) nextReplySubject() string {
	l.replyID++
	return l.inbox + "." + strconv.FormatUint(l.replyID, 36)
}

// dropStatusChanges discards status changes that happened before now.
func (l *Link) dropStatusChanges() {
	for {
		select {
		case <-l.statusChanges:
		default:
			return
		}
	}
}

// headerRoom is an upper bound on the size of our headers, which count towards the server's limit.
const headerRoom = 1024

// batchLimit returns how many bytes of lines fit into a message: want, or less if the server's limit is lower.
func (l *Link) batchLimit(want int) int {
	if maxPayload := int(l.nc.MaxPayload()); maxPayload > 0 {
		want = min(want, max(maxPayload-headerRoom, MinBatchSize))
	}
	return want
}

// checkMaxPayload fails if the server's size limit is too low for our headers and a record truncated to the minimum.
func (l *Link) checkMaxPayload() error {
	const minPayload = MinBatchSize + headerRoom/4
	if maxPayload := l.nc.MaxPayload(); maxPayload > 0 && maxPayload < minPayload {
		return fmt.Errorf("the NATS server limits messages to %d bytes: raise its max_payload to at least %d (its default is 1 MiB)",
			maxPayload, MinBatchSize+headerRoom)
	}
	return nil
}

// Close closes the connection.
func (l *Link) Close() { natsconn.Close(l.nc) }
