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
	"github.com/logbraid/logbraid/internal/base/machine"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// Options select the records that a collector receives, and the delivery.
type Options struct {
	StreamOptions
	Direct     bool
	Partitions wire.Partitions

	// CommittedRuns returns the publishers' runs as committed, for a handover.
	CommittedRuns func() []RunProgress
	// EndOfRun returns the end of a run, if it has closed and that may be handed over.
	EndOfRun func(run string) (_ RunEnd, ok bool)
	// OnRunEnds is called with the ends that come with a partition. It may get the same ones again.
	OnRunEnds func([]RunEnd)

	// LogID identifies the log to later owners of its partitions.
	LogID string
	// OnPreviousOwner is called before a partition is taken from another log. After an error it is not taken yet.
	OnPreviousOwner func(PreviousOwner) error
	// OnPartitions is called before partitions are received, stood by for, or handed over. It must not retain its arguments.
	OnPartitions func(owned, leaving []int)

	// LogInfo writes an info record into the log. Fields are pairs of key and value.
	LogInfo func(msg string, fields ...any)
}

// A RunProgress is the committed progress of one run.
type RunProgress struct {
	record.Identity
	Progress
	Ended bool
}

// MonitoredSource is the Source that the options select. It also monitors the conditions that keep records from arriving.
type MonitoredSource struct {
	Source
	nc         *nats.Conn
	claim      *claim
	stream     *Stream
	isDirect   bool
	partitions *partitionSource // nil without partitions
	failover   *failover        // nil without failover
	goroutines goroutineGroup

	mu         sync.Mutex
	blockedErr error
}

const (
	// baseSubscriptions covers requests, pulls and the NATS service. Each subject takes three more: itself and its claims.
	baseSubscriptions = 21

	watchEvery = 5 * time.Second
)

// Open checks that no other collector receives the same records, and returns their source, not yet started. It waits for the
// server until ctx ends.
func Open(ctx context.Context, nc *nats.Conn, o Options, q *Queue) (*MonitoredSource, error) {
	stream, err := NewStream(nc, o.StreamOptions, q)
	if err != nil {
		return nil, err
	}
	c := &claim{nc: nc, prefix: o.Prefix, subjects: Subjects(o.Prefix, o.Apps), log: o.Diagnostics}
	w := &MonitoredSource{Source: stream, nc: nc, claim: c, stream: stream, isDirect: o.Direct}
	description := fmt.Sprintf("process %d on %s, log directory %s", os.Getpid(), machine.HostName(), o.Dir)
	var direct *Direct
	if o.Direct {
		direct = NewDirect(nc, o.Prefix, q, o.Apps...).WithBacklog(stream)
		w.Source = direct
		c.description = description
	} else {
		natsconn.Require(nc, natsconn.Inboxes)
	}
	if o.Partitions.Total > 0 {
		w.partitions = newPartitionSource(o, stream, direct)
		w.Source = w.partitions
		c.description = description + ", partitions " + o.Partitions.String()
		// Claim the stream's name too: two collectors with the same name would hand over each other's partitions.
		c.subjects = append(partitionSubjects(o.Prefix, o.Partitions.List), stream.Name+".>")
	}
	if o.Failover && len(o.Partitions.List) > 0 { // a retiring collector does not become a standby
		w.failover = newFailover(w.partitions, c)
		w.Source = w.failover
	}
	err = retryUntilReady(ctx, nc, claimInfix, func(ctx context.Context) error {
		if err := checkMessageLimits(nc); err != nil {
			return err
		}
		return checkSubscriptionLimit(ctx, nc, baseSubscriptions+3*len(c.subjects)+2*strings.Count(o.Prefix, "."))
	})
	if err == nil && w.failover == nil {
		err = c.acquire(ctx)
	}
	if conflict, ok := errors.AsType[*ConflictError](err); ok && w.partitions != nil {
		conflict.Remedy = "each needs its own LOGBRAID_PARTITIONS, and its own LOGBRAID_STREAM if that has an @; to move a partition, first restart its collector without it"
	}
	return w, err
}

// Start implements Source.
func (s *MonitoredSource) Start(ctx context.Context, at Position) error {
	if err := s.Source.Start(ctx, at); err != nil {
		return errors.Join(err, s.stream.Stop(ctx))
	}
	if s.failover == nil { // failover monitors its own claim
		s.goroutines.start(s.watch)
	}
	return nil
}

// Stop implements Source.
func (s *MonitoredSource) Stop(ctx context.Context) error {
	s.goroutines.stop()
	return s.Source.Stop(ctx)
}

func (s *MonitoredSource) watch(ctx context.Context) {
	bypass := newBypassDetector(s.stream, s.claim.subjects, s.partitions != nil)
	for backoff.Wait(ctx, watchEvery) {
		if !s.nc.IsConnected() {
			continue
		}
		err := s.claim.recheck(ctx)
		if s.isDirect && natsconn.SubscriptionErr(s.nc) == nil { // under a wrong role, one forbidden lookup would end all lookups
			err = errors.Join(err, bypass.check(ctx))
		}
		s.mu.Lock()
		before := s.blockedErr
		s.blockedErr = err
		s.mu.Unlock()
		if err != nil && before == nil {
			s.stream.LogError(msgBypass, "error", err)
		}
	}
}

// BlockedErr returns why records cannot arrive although there is a connection; nil if they can. Any goroutine may call it.
func (s *MonitoredSource) BlockedErr() error {
	if err := natsconn.SubscriptionErr(s.nc); err != nil {
		return err
	}
	if s.IsStandby() {
		_, problem := s.failover.state()
		return problem
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.blockedErr == nil && s.partitions != nil {
		return s.partitions.blockedErr()
	}
	return s.blockedErr
}

// PartitionStats returns the state of the partitions, or nil without them. Any goroutine may call it.
func (s *MonitoredSource) PartitionStats() *PartitionStats {
	if s.partitions == nil {
		return nil
	}
	if s.IsStandby() {
		return &PartitionStats{Of: s.partitions.Partitions.Total, Taken: []int{}}
	}
	return s.partitions.stats()
}

// IsStandby reports whether the collector waits to take over from another. Any goroutine may call it.
func (s *MonitoredSource) IsStandby() bool {
	if s.failover == nil {
		return false
	}
	active, _ := s.failover.state()
	return !active
}
