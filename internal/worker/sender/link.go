package sender

import (
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/pkg/natsserver"
)

// A Target says where batches go, and how. The tags name the settings.
type Target struct {
	NATS natsserver.Config
	// Prefix is the first part of the subjects. Empty: the one that a buffer's owner used.
	Prefix string `envconfig:"LOGBRAID_PREFIX"`
	// Stream may answer for the collector, which reads it. Empty: "LOGS".
	Stream string `envconfig:"LOGBRAID_STREAM"`
	// BatchCompression is "s2", or "none"; empty: none.
	BatchCompression string `envconfig:"LOGBRAID_BATCH_COMPRESSION"`
	Diagnostics      *slog.Logger
}

// What an empty or zero setting stands for.
const (
	DefaultStream = "LOGS"
	DefaultBatch  = 1 << 20
)

// MinBatch is the smallest limit of a message with which the rest still makes sense, in bytes.
const MinBatch = 1 << 10

// A Link is a connection to the server with a place for answers. One goroutine uses it.
//
// nats.go closes a connection for good when the server names an error that no new attempt would mend,
// such as "Maximum Payload Violation". The link then makes another one, and keeps to smaller messages.
type Link struct {
	to         Target
	hooks      natsconn.Hooks
	warnings   rateLimit
	maxPayload int // bytes in a message that the server takes, as far as a violation has told; 0: none has

	nc      *nats.Conn
	inbox   string
	number  uint64 // of the last reply subject
	replies chan *nats.Msg
	changes chan nats.Status // the connection is there (again), or closed for good
}

// Connect returns after one attempt, which a server that does not answer makes last two seconds. Further attempts are
// made in the background.
func Connect(to Target, hooks natsconn.Hooks) (*Link, error) {
	l := &Link{to: to, hooks: hooks}
	return l, l.connect()
}

// ConnectWithin is Connect that waits at most d for the server. Call ready before any use of the link but [Link.Sender];
// it waits for the end of the first attempt.
func ConnectWithin(d time.Duration, to Target, hooks natsconn.Hooks) (_ *Link, ready func() error, _ error) {
	dialing, done := make(chan struct{}), make(chan struct{})
	hooks.Dialing = sync.OnceFunc(func() { close(dialing) })
	l := &Link{to: to, hooks: hooks}
	var err error
	go func() {
		defer close(done)
		err = l.connect()
	}()
	ready = func() error { <-done; return err }
	select {
	case <-done:
	case <-dialing: // errors of the configuration come before this
		select {
		case <-done:
		case <-time.After(d):
			return l, ready, nil
		}
	}
	return l, ready, err
}

func (l *Link) connect() error {
	nc, err := natsconn.Connect(l.to.NATS, l.to.Diagnostics, l.hooks)
	if err != nil {
		return err
	}
	// Every message has an answer of its own name, INBOX.N, so that an answer to an older one is
	// known for what it is. One is expected at a time; the others are answers to what was sent again.
	inbox, replies := nc.NewInbox(), make(chan *nats.Msg, 64)
	if _, err := nc.ChanSubscribe(inbox+".*", replies); err != nil {
		natsconn.Close(nc)
		return fmt.Errorf("subscribe to acknowledgements: %w", err)
	}
	l.nc, l.inbox, l.replies = nc, inbox, replies
	l.changes = nc.StatusChanged(nats.CONNECTED, nats.CLOSED)
	return nil
}

// reconnectIfClosed makes a new connection if nats.go has closed this one for good. out was under way then;
// errSmaller says that the server does not take so much.
func (l *Link) reconnectIfClosed(out *outgoing) error {
	if !l.nc.IsClosed() {
		return nil
	}
	cause := l.nc.LastError()
	if err := l.connect(); err != nil {
		if l.warnings.due() {
			l.to.Diagnostics.Warn("reconnect to NATS", "error", err) // a file with credentials is gone, say; tried again with the message
		}
		return nil
	}
	out.msg.Reply = l.nextReply()
	if cause != nil && strings.Contains(strings.ToLower(cause.Error()), "maximum payload") && out.size > MinBatch {
		l.maxPayload = max(out.size/2, MinBatch)
		return errSmaller
	}
	return nil
}

// nextReply is a reply subject that was never used: several buffers may be drained over one link, and
// a PubAck does not say whose it is.
func (l *Link) nextReply() string {
	l.number++
	return l.inbox + "." + strconv.FormatUint(l.number, 36)
}

// clearChanges takes away what is known: that the connection was there before now.
func (l *Link) clearChanges() {
	for {
		select {
		case <-l.changes:
		default:
			return
		}
	}
}

// headerRoom is more than our headers take: the server counts them in.
const headerRoom = 1024

// limit is how many bytes of lines may go into a message: want, or less where the server takes less.
func (l *Link) limit(want int) int {
	if l.maxPayload > 0 {
		want = min(want, l.maxPayload)
	}
	if maxPayload := int(l.nc.MaxPayload()); maxPayload > 0 {
		want = min(want, max(maxPayload-headerRoom, MinBatch))
	}
	return want
}

// checkLimit fails if the server's messages are too small for our headers and a record cut to the minimum.
func (l *Link) checkLimit() error {
	const least = MinBatch + headerRoom/4
	if maxPayload := l.nc.MaxPayload(); maxPayload > 0 && maxPayload < least {
		return fmt.Errorf("the NATS server limits messages to %d bytes: raise its max_payload to at least %d (its default is 1 MiB)", maxPayload, MinBatch+headerRoom)
	}
	return nil
}

// Close ends the connection.
func (l *Link) Close() { natsconn.Close(l.nc) }
