package collector

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/input/source"
)

// An ackWatch detects that the server refuses acknowledgements. The server reports a refusal later, by its subject alone, so the
// latest subjects are kept to tell an acknowledgement from the reply to a request. It is safe for concurrent use.
type ackWatch struct {
	mu       sync.Mutex
	subjects [256]string // a ring. If a refusal comes too late for it, the worker's next attempt causes another
	next     int
	denied   string
	deniedAt time.Time
}

// onSend must be called before the replies are published.
func (a *ackWatch) onSend(replies []source.Reply) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, reply := range replies {
		a.subjects[a.next] = reply.Subject
		a.next = (a.next + 1) % len(a.subjects)
	}
}

// onError takes any error of the connection.
func (a *ackWatch) onError(err error) {
	denied, ok := errors.AsType[*natsconn.PermissionError](err)
	a.mu.Lock()
	defer a.mu.Unlock()
	if ok && denied.Subject != "" && slices.Contains(a.subjects[:], denied.Subject) {
		a.denied = denied.Subject
		a.deniedAt = time.Now()
	}
}

// problem describes a recent refusal, or returns "". A worker that still waits resends its batch, which renews the refusal.
func (a *ackWatch) problem() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	if time.Since(a.deniedAt) >= rejectionTTL {
		return ""
	}
	return fmt.Sprintf("cannot acknowledge records: the NATS server does not permit this user to publish to %q; "+
		"check its permissions, and the worker's LOGBRAID_NATS_INBOX", a.denied)
}
