package consumer

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
)

// A live reader needs only to get the stream's info, create a consumer and pull from it. If its role forbids what a
// checkpoint takes, it continues without one, through an ephemeral consumer. A durable reader needs only its holder.

// A permission is assumed until the server denies it. The server does that asynchronously, and leaves the request
// unanswered.
type permission struct {
	ctx  context.Context // until it is denied
	deny context.CancelFunc
}

func newPermission() permission {
	ctx, deny := context.WithCancel(context.Background())
	return permission{ctx: ctx, deny: deny}
}

func (p permission) isDenied() bool { return p.ctx.Err() != nil }

// bind returns a context that ends with ctx, or when the permission is denied. The caller must end ctx.
func (p permission) bind(ctx context.Context) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(p.ctx, cancel)
	context.AfterFunc(ctx, func() { stop() })
	return ctx
}

// The first denial of a request lasts a minute, and each further one twice as long, since the server logs every violation.
const (
	shortestDenial = time.Minute
	longestDenial  = time.Hour
)

// A renewablePermission is for requests that can be tried again: the role may have been corrected. The zero value is ready.
type renewablePermission struct {
	mu        sync.Mutex
	state     permission
	deniedAt  time.Time
	deniedFor time.Duration
}

// current returns the permission for one request.
func (r *renewablePermission) current() permission {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.state.ctx == nil || r.state.isDenied() && time.Since(r.deniedAt) >= r.deniedFor {
		r.state = newPermission()
	}
	return r.state
}

// deny reports whether this is the first denial, so that a role that stays narrow causes one warning.
func (r *renewablePermission) deny() (first bool) {
	p := r.current()
	r.mu.Lock()
	defer r.mu.Unlock()
	first = r.deniedAt.IsZero()
	if !p.isDenied() {
		r.deniedAt = time.Now()
		r.deniedFor = min(max(2*r.deniedFor, shortestDenial), longestDenial)
		p.deny()
	}
	return first
}

// renew ends a denial early.
func (r *renewablePermission) renew() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.deniedFor = 0
}

// renewCheckpointing lets a narrow reader try a checkpoint again if the denial has ended. That waits until it needs a new cursor
// anyway: giving up one that works would discard prefetched messages, which the stream may no longer have.
func (f *feed) renewCheckpointing() {
	if old := f.checkpointing.Load(); old == nil || old.isDenied() {
		p := f.source.checkpointing.current()
		f.hasAcked.Store(false)
		f.checkpointing.Store(&p)
	}
}

// sendFirstAck sends a live reader's first acknowledgement. It waits for the answer, so that a denial is logged once
// and not for each prefetched message.
func (f *feed) sendFirstAck(reply string) {
	ctx, cancel := context.WithTimeout(f.ctx, time.Second)
	defer cancel()
	f.hasAcked.Store(true)
	_ = f.sendAcksAndWait(f.checkpointing.Load().bind(ctx), ackDone, reply)
}

// createOrUseHolder creates a durable reader's own consumer. If a limit or the role forbids that, the reader becomes a
// serial one. That cannot work with ManualCommit, which needs a second message before the first is acknowledged.
func (f *feed) createOrUseHolder(ctx context.Context, config jetstream.ConsumerConfig) (*jetstream.ConsumerInfo, error) {
	if f.source.cfg.ManualCommit {
		return f.createConsumer(ctx, config)
	}
	creating := f.source.creating.current()
	consumer, err := f.createConsumer(creating.bind(ctx), config)
	if err == nil {
		f.cursorRefused.Store(false)
		return consumer, nil
	}
	if !errors.Is(err, jetstream.ErrMaximumConsumersLimit) && !creating.isDenied() {
		return nil, err
	}
	if !f.cursorRefused.Swap(true) {
		f.source.cfg.Diagnostics.WarnContext(problem.AsNote(ctx),
			"reading one message per round trip, since the server refuses a second consumer: "+
				"raise max_consumers, or allow this user to create consumers of any name", "stream", f.name, "consumer", f.durableName)
	}
	return f.holder, nil
}

// isOptional reports whether a durable reader can do without a subject. A role of the user's own may lack these, and in
// Python a warning may be fatal.
func (s *streamSource) isOptional(subject string) bool {
	_, request, _ := strings.Cut(subject, ".API.CONSUMER.")
	tokens := strings.Split(request, ".") // the action, the stream and the consumer
	if s.cfg.Durable == "" || len(tokens) < 3 {
		return false
	}
	isCursor := tokens[2] != s.cfg.durableName()
	switch tokens[0] {
	case "RESET":
		return true
	case "DELETE":
		return isCursor
	case "CREATE": // createOrUseHolder reports it
		return isCursor && !s.cfg.ManualCommit
	}
	return false
}

// onError records what the server has denied.
func (s *streamSource) onError(_ *nats.Conn, err error) {
	denied, ok := errors.AsType[*natsconn.PermissionError](err)
	if !ok {
		return
	}
	switch {
	case strings.Contains(denied.Subject, ".API.CONSUMER.CREATE."):
		s.creating.deny()
	case strings.Contains(denied.Subject, ".API.CONSUMER.DELETE."):
		s.deleting.deny()
	case strings.Contains(denied.Subject, ".API.CONSUMER.RESET."):
		s.resetting.deny()
	}
	if s.cfg.durableName() != "" { // it cannot do without a checkpoint
		return
	}
	isAck := strings.HasPrefix(denied.Subject, "$JS.ACK.")
	isInfo := strings.Contains(denied.Subject, ".API.CONSUMER.INFO.")
	if !isAck && !isInfo {
		return
	}
	if first := s.checkpointing.deny(); first {
		s.cfg.Diagnostics.Warn("reading continues, but may miss records after a pause: "+
			"allow this user to publish to $JS.ACK and $JS.API.CONSUMER.INFO for the stream", "stream", s.cfg.Stream)
	}
}
