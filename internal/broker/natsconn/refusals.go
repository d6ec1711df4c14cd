package natsconn

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
)

// The server drops a subscription that a role or a limit forbids, and nats.go sends it again only after a reconnect. So a refused
// subject is probed now and then, and the connection reconnects once the server accepts it.
//
// A required subject is always probed. Any other is probed only if a reload has removed it: a role may lack it on purpose, and
// the probes of every worker would flood the server's log.

// Inboxes stands for all reply subjects of a connection in [Require]. No subject contains a space.
const Inboxes = "any inbox"

const (
	maxRequiredRetryDelay = 30 * time.Second

	// reportDelay is the time that nats.go gets to report an error that has arrived. If it takes longer, that costs a reconnect.
	reportDelay = time.Second

	inboxIDLength = 22 // of the random token in nats.Conn.NewInbox
)

// Require declares that the caller cannot work without a subject. Call it before subscribing.
func Require(nc *nats.Conn, subject string) {
	if e := eventsOf(nc); e != nil {
		e.refusals.required.Store(subject, true)
	}
}

// SubscriptionErr returns why the server lacks a required subscription, or nil. A refusal by max_subscriptions always counts,
// since it names no subject.
func SubscriptionErr(nc *nats.Conn) error {
	e := eventsOf(nc)
	if e == nil {
		return nil
	}
	if f := e.refusals.find(func(f *refusal) bool { return f.required }); f != nil {
		return f.err
	}
	return nil
}

// refusals are the refused subscriptions of a connection.
type refusals struct {
	required sync.Map // a set of subjects

	mu   sync.Mutex
	list []*refusal // those that are probed, since the last disconnect
}

type refusal struct {
	err      error
	subject  string // to probe
	key      string // the subject without the random token of an inbox; "" for max_subscriptions
	required bool
	repeats  atomic.Uint64
}

// parse returns the refusal that err reports, or nil. removed is set if the server had accepted the subscription before.
func (r *refusals) parse(nc *nats.Conn, err error) (f *refusal, removed bool) {
	if errors.Is(err, nats.ErrMaxSubscriptionsExceeded) {
		return &refusal{err: err, subject: nc.NewInbox() + ".*", required: true}, false
	}
	denied, ok := errors.AsType[*PermissionError](err)
	if !ok || denied.Action != "subscribe to" {
		return nil, false
	}
	name, suffix := splitInbox(nc, denied.Subject)
	_, required := r.required.Load(name)
	removed = strings.Contains(denied.err.Error(), " (sid ")
	return &refusal{err: err, subject: denied.Subject, key: name + suffix, required: required}, removed
}

// splitInbox returns Inboxes and what follows the random token, so that a caller that keeps trying new inboxes causes one
// refusal. Any other subject is returned whole.
func splitInbox(nc *nats.Conn, subject string) (name, suffix string) {
	rest, hasPrefix := strings.CutPrefix(subject, cmp.Or(nc.Opts.InboxPrefix, "_INBOX")+".")
	if id, _, _ := strings.Cut(rest, "."); hasPrefix && len(id) == inboxIDLength {
		return Inboxes, rest[len(id):]
	}
	return subject, ""
}

func (r *refusals) find(matches func(*refusal) bool) *refusal {
	r.mu.Lock()
	defer r.mu.Unlock()
	if i := slices.IndexFunc(r.list, matches); i >= 0 {
		return r.list[i]
	}
	return nil
}

func (r *refusals) contains(f *refusal) bool {
	return r.find(func(other *refusal) bool { return other == f }) != nil
}

func (r *refusals) add(f *refusal) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.list = append(r.list, f)
}

// clear forgets all refusals, and returns them.
func (r *refusals) clear() []*refusal {
	r.mu.Lock()
	defer r.mu.Unlock()
	list := r.list
	r.list = nil
	return list
}

// recordRefusal starts probing if err calls for that. It reports whether err repeats a refusal that is being probed.
func (e *eventHandler) recordRefusal(nc *nats.Conn, err error) (repeated bool) {
	f, removed := e.refusals.parse(nc, err)
	if f == nil {
		return false
	}
	if known := e.refusals.find(func(other *refusal) bool { return other.key == f.key }); known != nil {
		known.repeats.Add(1)
		return true
	}
	if f.required || removed {
		e.refusals.add(f)
		go e.reconnectWhenAccepted(nc, f)
	}
	return false
}

func (e *eventHandler) reconnectWhenAccepted(nc *nats.Conn, f *refusal) {
	longestDelay := maxRetryDelay
	if f.required {
		longestDelay = maxRequiredRetryDelay
	}
	began := time.Now()
	for e.sleep(min(RetryDelay(began), longestDelay)) && e.refusals.contains(f) {
		accepted := e.probe(nc, f) && e.refusals.contains(f)
		if accepted && len(e.refusals.clear()) > 0 { // of several probes that succeed together, one reconnects
			_ = nc.ForceReconnect() // fails only on a closed connection
		}
	}
}

// probe reports whether the refusal has ended. It joins no queue group, whose messages it would take.
func (e *eventHandler) probe(nc *nats.Conn, f *refusal) bool {
	before := f.repeats.Load()
	sub, err := nc.SubscribeSync(f.subject)
	if err != nil || sub.Unsubscribe() != nil || nc.Flush() != nil {
		return false
	}
	return e.sleep(reportDelay) && f.repeats.Load() == before
}
