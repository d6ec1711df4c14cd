package source

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/backoff"
)

// A ConflictError reports that another collector receives the same records. Each of the two would acknowledge batches that the
// other has not written yet, so after a restart both logs would have gaps.
type ConflictError struct {
	Subject string
	Holder  string // the other collector's description of itself
	Remedy  string // the remedy; "" selects the one for collectors without partitions
}

func (e *ConflictError) Error() string {
	return fmt.Sprintf("another collector takes the records under %s already: %s; %s", e.Subject, e.Holder, cmp.Or(e.Remedy,
		"stop it first, or give each its own apps (LOGBRAID_APPS), or set LOGBRAID_DELIVERY=stream everywhere, with which each collector writes a complete log"))
}

// A claim reserves subjects for one collector until its connection closes. The holder replies to the requests of collectors
// that start later.
//
// Two collectors that start at the same moment would both refuse to run. So each has a random name, and the lower name wins.
// The connection must not receive its own messages (nats.NoEcho).
type claim struct {
	nc          *nats.Conn
	prefix      string
	subjects    []string
	description string // sent in replies; "" only probes, as stream delivery allows several collectors
	log         *slog.Logger
	preemptible bool // gives way to a holder with a lower name

	name string
	subs []*nats.Subscription
	// A rival may have been missed if a request timed out, or after a reconnect.
	requestTimedOut bool
	reconnects      uint64

	mu                   sync.Mutex
	acquired             bool
	higherPriorityRivals map[string]bool // lower names that asked before the claim was settled, and got no reply
}

const (
	// commonInbox is the prefix that all collectors share, whatever their own inbox; the shipped NATS role permits it. They
	// also listen under their own inbox, because a role of the user's own may permit no other.
	commonInbox = "_INBOX.collector"
	claimInfix  = ".collector-of."

	// probeName sorts after every name, so every holder replies to it.
	probeName = "~"

	// contestPrefix marks a request from a collector that holds the claim itself; see contest.
	contestPrefix = "!"

	// replyTimeout is how long to wait for a rival's reply. A subscriber that does not reply is not a rival: it may be nats sub
	// '>', or a collector that was just killed.
	replyTimeout = 2 * time.Second

	// propagationDelay exceeds the time that a subscription needs to spread through a cluster. Before that, two collectors that
	// start together on different servers cannot find each other.
	propagationDelay = time.Second / 2
)

// inboxPrefixes returns the connection's own inbox prefix and the others, without duplicates.
func (c *claim) inboxPrefixes(others ...string) []string {
	all := append(others, cmp.Or(c.nc.Opts.InboxPrefix, "_INBOX"))
	slices.Sort(all)
	return slices.Compact(all)
}

// acquire takes the claim, or returns a ConflictError if another collector receives the same records. It waits for the server
// until ctx ends.
func (c *claim) acquire(ctx context.Context) error {
	if c.description == "" {
		c.name = probeName
	} else {
		c.name, c.higherPriorityRivals = cmp.Or(c.name, rand.Text()), map[string]bool{}
		if err := c.listen(); err != nil {
			return fmt.Errorf("listen for other collectors: %w", err)
		}
	}
	err := retryUntilReady(ctx, c.nc, claimInfix, c.findRival)
	if c.description != "" && err == nil && c.nc.ConnectedClusterName() != "" {
		backoff.Wait(ctx, propagationDelay)
		err = retryUntilReady(ctx, c.nc, claimInfix, c.findRival)
	}
	if last := permissionError(c.nc, claimInfix); last != nil && !isPermanent(err) {
		c.log.Warn("cannot detect collectors with another inbox prefix: permit "+commonInbox+claimInfix+">", "error", last)
		c.requestTimedOut, err = false, nil
	}
	// A rival that got no reply from us assumes that it has won. It may not have been listening when we asked, but it is now,
	// so ask again.
	for asked := 0; err == nil; {
		c.mu.Lock()
		lower := len(c.higherPriorityRivals)
		c.acquired = lower == asked
		c.mu.Unlock()
		if lower == asked {
			break
		}
		asked, err = lower, retryUntilReady(ctx, c.nc, claimInfix, c.findRival)
	}
	return err
}

// arbitrate reports whether the requester with this name must give way.
func (c *claim) arbitrate(name string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if holder, ok := strings.CutPrefix(name, contestPrefix); ok {
		return c.acquired && (!c.preemptible || holder > c.name)
	}
	if c.acquired || name > c.name {
		return true
	}
	c.higherPriorityRivals[name] = true
	return false
}

func (c *claim) listen() error {
	subjects := slices.Clone(c.subjects)
	for prefix := c.prefix; prefix != ""; prefix = prefix[:max(strings.LastIndexByte(prefix, '.'), 0)] {
		subjects = append(subjects, prefix+".*") // for a collector that asks for everything under this prefix
	}
	for _, inbox := range c.inboxPrefixes(commonInbox) {
		for _, subject := range subjects {
			sub, err := c.nc.Subscribe(inbox+claimInfix+subject, func(m *nats.Msg) {
				if c.arbitrate(string(m.Data)) {
					_ = m.Respond([]byte(c.description))
				}
			})
			if err != nil {
				return err
			}
			c.subs = append(c.subs, sub)
		}
	}
	return nil
}

// preemptibleCopy returns a new claim on the same subjects that can be contested.
func (c *claim) preemptibleCopy(name string) *claim {
	return &claim{nc: c.nc, prefix: c.prefix, subjects: c.subjects, description: c.description, log: c.log, preemptible: true, name: name}
}

// release ends the claim.
func (c *claim) release() {
	for _, sub := range c.subs {
		_ = sub.Unsubscribe() // fails only on a closed connection
	}
}

// probe returns a ConflictError while any collector holds the claim or is acquiring it.
func (c *claim) probe(ctx context.Context) error { return c.findRivalAs(ctx, probeName) }

// contest returns a ConflictError if another collector also holds the claim, and has priority.
func (c *claim) contest(ctx context.Context) error { return c.findRivalAs(ctx, contestPrefix+c.name) }

// findRival returns a ConflictError if another collector replies for one of the subjects.
func (c *claim) findRival(ctx context.Context) error { return c.findRivalAs(ctx, c.name) }

func (c *claim) findRivalAs(ctx context.Context, name string) error {
	reconnects := c.nc.Stats().Reconnects
	if err := roundTrip(ctx, c.nc); err != nil { // a missing reply proves nothing if the server is not responding
		return fmt.Errorf("check for other collectors: %w", err)
	}
	requestCtx, cancel := context.WithTimeout(ctx, replyTimeout)
	defer cancel()
	var (
		requests   sync.WaitGroup
		conflict   atomic.Pointer[ConflictError]
		unanswered atomic.Bool
	)
	for _, inbox := range c.inboxPrefixes(commonInbox, "_INBOX") {
		for _, subject := range c.subjects {
			requests.Go(func() {
				answer, err := c.nc.RequestWithContext(requestCtx, inbox+claimInfix+strings.TrimSuffix(subject, ">")+"who", []byte(name))
				if err == nil {
					conflict.Store(&ConflictError{Subject: subject, Holder: string(answer.Data)})
					cancel()
				} else if !errors.Is(err, nats.ErrNoResponders) {
					unanswered.Store(true)
				}
			})
		}
	}
	requests.Wait()
	if rival := conflict.Load(); rival != nil {
		return rival
	}
	c.requestTimedOut, c.reconnects = unanswered.Load(), reconnects
	return ctx.Err()
}

// recheck finds a rival that was frozen when we started, or that started while we were disconnected.
func (c *claim) recheck(ctx context.Context) error {
	if c.description != "" && (c.requestTimedOut || c.reconnects != c.nc.Stats().Reconnects) {
		if err := c.findRival(ctx); isPermanent(err) {
			return err
		}
	}
	return nil
}
