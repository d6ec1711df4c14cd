package source

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// Options select the records that a collector receives, and the delivery.
type Options struct {
	StreamOptions
	Direct     bool
	Partitions wire.Partitions

	// Runs returns the publishers' runs as committed, for a handover.
	Runs func() []Run
	// Note writes an info record into the log. Fields are pairs of key and value.
	Note func(msg string, fields ...any)
}

// A Run is the committed progress of one run.
type Run struct {
	record.Identity
	Reach
	Ended bool
}

// Watched is the Source that the options select. It also monitors the conditions that keep records from arriving.
type Watched struct {
	Source
	nc         *nats.Conn
	claim      *claim
	stream     *Stream
	partitions *partitioned // nil without partitions
	failover   *failover    // nil without failover
	tasks      tasks

	mu      sync.Mutex
	blocked error
}

const (
	// baseSubscriptions covers requests, pulls and the NATS service. Each subject takes three more: itself and its claims.
	baseSubscriptions = 21

	watchEvery = 5 * time.Second
)

// Open checks that no other collector receives the same records, and returns their source, not yet started. It waits for the
// server until ctx ends.
func Open(ctx context.Context, nc *nats.Conn, o Options, q *Queue) (*Watched, error) {
	stream, err := NewStream(nc, o.StreamOptions, q)
	if err != nil {
		return nil, err
	}
	c := &claim{nc: nc, prefix: o.Prefix, subjects: Subjects(o.Prefix, o.Apps), log: o.Diagnostics}
	w := &Watched{Source: stream, nc: nc, claim: c, stream: stream}
	host, _ := os.Hostname()
	who := fmt.Sprintf("process %d on %s, log directory %s", os.Getpid(), host, o.Dir)
	var direct *Direct
	if o.Direct {
		direct = NewDirect(nc, o.Prefix, q, o.Apps...).After(stream)
		w.Source, c.who = direct, who
	}
	if o.Partitions.Of > 0 {
		w.partitions = newPartitioned(o, stream, direct)
		w.Source, c.who = w.partitions, who+", partitions "+o.Partitions.String()
		// Claim the stream's name too: two collectors with the same name would hand over each other's partitions.
		c.subjects = append(partitionSubjects(o.Prefix, o.Partitions.List), stream.Name+".>")
	}
	if o.Failover && len(o.Partitions.List) > 0 { // a retiring collector does not become a standby
		w.failover = newFailover(w.partitions, c)
		w.Source = w.failover
	}
	err = untilReady(ctx, nc, claimInfix, func(ctx context.Context) error {
		if err := checkMessages(nc); err != nil {
			return err
		}
		return checkSubscriptions(ctx, nc, baseSubscriptions+3*len(c.subjects)+2*strings.Count(o.Prefix, "."))
	})
	if err == nil && w.failover == nil {
		err = c.acquire(ctx)
	}
	if taken, ok := errors.AsType[*TakenError](err); ok && w.partitions != nil {
		taken.Do = "each needs its own LOGBRAID_PARTITIONS, and its own LOGBRAID_STREAM if that has an @; to move a partition, first restart its collector without it"
	}
	return w, err
}

// Start implements Source.
func (w *Watched) Start(ctx context.Context, at Position) error {
	if err := w.Source.Start(ctx, at); err != nil {
		return errors.Join(err, w.stream.Stop(ctx))
	}
	if w.failover == nil { // failover monitors its own claim
		w.tasks.begin(w.watch)
	}
	return nil
}

// Stop implements Source.
func (w *Watched) Stop(ctx context.Context) error {
	w.tasks.stop()
	return w.Source.Stop(ctx)
}

func (w *Watched) watch(ctx context.Context) {
	for backoff.Wait(ctx, watchEvery) {
		if !w.nc.IsConnected() {
			continue
		}
		err := errors.Join(w.claim.recheck(ctx), w.stream.recheck(ctx))
		w.mu.Lock()
		before := w.blocked
		w.blocked = err
		w.mu.Unlock()
		if err != nil && before == nil {
			w.stream.Report("records may bypass this log", "error", err)
		}
	}
}

// Blocked returns why records cannot arrive although there is a connection; nil if they can. Any goroutine may call it.
func (w *Watched) Blocked() error {
	if last := w.nc.LastError(); errors.Is(last, nats.ErrMaxSubscriptionsExceeded) {
		return fmt.Errorf("raise max_subscriptions of the NATS server or account, and restart the collector: %w", last)
	}
	if last := denied(w.nc, `Subscription to "`+w.claim.prefix+"."); last != nil {
		return last
	}
	if w.Standby() {
		_, problem := w.failover.state()
		return problem
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.blocked == nil && w.partitions != nil {
		return w.partitions.blocked()
	}
	return w.blocked
}

// Partitions returns the state of the partitions, or nil without them. Any goroutine may call it.
func (w *Watched) Partitions() *PartitionStats {
	if w.partitions == nil {
		return nil
	}
	if w.Standby() {
		return &PartitionStats{Of: w.partitions.Partitions.Of, Taken: []int{}}
	}
	return w.partitions.stats()
}

// Standby reports whether the collector waits to take over from another. Any goroutine may call it.
func (w *Watched) Standby() bool {
	if w.failover == nil {
		return false
	}
	active, _ := w.failover.state()
	return !active
}
