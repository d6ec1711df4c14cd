package source

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/broker/streams"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// partitionSource limits either delivery to some partitions. A partition moves in two steps, and each can be repeated after a kill:
//
//	release  its owner starts without it, commits its remaining messages, and frees it with the last seq of each run
//	acquire  a collector that wants it finds it free, becomes its owner, and only then subscribes
//
// Between the two steps nothing is acknowledged, so the workers buffer and retry. The new owner uses the handed-over seqs to
// skip a resent batch that the old owner has already written.
type partitionSource struct {
	Source
	Options
	stream     *Stream
	direct     *Direct     // nil in stream delivery
	owners     *ownerStore // nil without JetStream: partitions are then taken without a handover
	coverage   partitionCoverage
	goroutines goroutineGroup
	owned      []int // the wanted partitions that we own; used by Start, then by acquireLoop

	mu               sync.Mutex
	receiving        []int               // owned and being received
	handoverProgress map[string]Progress // by run
	waitErr          error               // why some wanted partitions are not taken
	mappingErr       error               // what is wrong with the server's mapping
	mappingErrAt     time.Time           // when the mismatch was last seen
}

// PartitionStats lists the partitions by their state, as this collector sees them.
type PartitionStats struct {
	Of                      int
	Taken, Waiting, Untaken []int
}

const (
	acquireEvery = time.Second / 2
	// maxClockSkew is the tolerated clock skew between a cluster's servers. Consumers merge streams by the time a message was
	// stored, so a handover waits this long between a partition's last message in one stream and its first in the next.
	maxClockSkew = time.Second / 2
)

func newPartitionSource(o Options, stream *Stream, direct *Direct) *partitionSource {
	p := &partitionSource{Source: stream, Options: o, stream: stream, direct: direct, handoverProgress: map[string]Progress{}}
	stream.Name = stream.partitionedName()
	stream.config.Name = stream.Name
	stream.annotate = p.annotate
	if direct != nil {
		p.Source = direct
		direct.annotate = p.annotate
	}
	return p
}

// partitionedName returns the stream's name with partitions. Unless one is configured it derives from the log
// directory's reader name, so it stays the same when partitions move.
func (s *Stream) partitionedName() string {
	if streams.BaseName(s.Name) != s.Name {
		return s.Name
	}
	return s.Name + "@" + strings.TrimPrefix(s.positionConsumer.readerName, layout.ReaderNamePrefix)
}

func partitionSubjects(prefix string, partitions []int) (subjects []string) {
	for _, n := range partitions {
		subjects = append(subjects, prefix+"."+strconv.Itoa(n)+".>")
	}
	return subjects
}

func (p *partitionSource) streamSubjects() []string {
	return append(partitionSubjects(p.Prefix, p.owned), streams.HandoverSubject(p.stream.Name))
}

// Start implements Source. It returns when the partitions that are no longer wanted are handed over. It does not wait
// for those that another collector still owns.
func (p *partitionSource) Start(ctx context.Context, at Position) error {
	var unwanted []int
	err := p.retry(ctx, func(ctx context.Context) (err error) {
		unwanted, err = p.prepare(ctx)
		if err != nil {
			return err
		}
		return p.acquire(ctx)
	})
	if errors.Is(err, nats.ErrPermissionViolation) {
		err = fmt.Errorf("the collector needs its role from deploy/nats/partitions.conf: %w", err)
	}
	if err != nil {
		return fmt.Errorf("take partitions %s: %w", p.Partitions, err)
	}
	if p.owners == nil {
		p.Diagnostics.Warn(
			"without JetStream partitions move without a handover: a batch whose acknowledgement was lost may be in two logs")
	}
	p.OnPartitions(p.owned, unwanted)
	p.stream.config.Subjects = p.streamSubjects()
	if p.direct != nil {
		p.direct.subjects = partitionSubjects(p.Prefix, p.owned)
	}
	if err := p.Source.Start(ctx, at); err != nil {
		return err
	}
	p.markReceiving()
	if len(unwanted) > 0 {
		if err := p.retry(ctx, func(ctx context.Context) error { return p.release(ctx, unwanted) }); err != nil {
			return fmt.Errorf("hand over partitions %s: %w", wire.FormatRanges(unwanted), err)
		}
		p.logPartitions("partitions handed over", unwanted)
	}
	if len(p.Partitions.List) == 0 { // retired: the handover has read the stream to its end
		if err := p.stream.markDrained(); err != nil {
			return err
		}
	}
	p.goroutines.start(p.acquireLoop, p.announceLoop)
	return nil
}

// Stop implements Source.
func (p *partitionSource) Stop(ctx context.Context) error {
	p.goroutines.stop()
	return p.Source.Stop(ctx)
}

// suspend is a Stop after which Start can be called again. The stream keeps its partitions.
func (p *partitionSource) suspend(ctx context.Context) {
	_ = p.Stop(ctx) // stopping a stream cannot fail
	p.coverage.reset()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.owned = nil
	p.receiving = nil
	p.waitErr = nil
}

// FlushReplies implements Source; it is called after the last commit. Direct delivery stores nothing for a stopped collector, so it
// releases the partitions. With stream delivery they stay ours, and our stream keeps storing their records.
func (p *partitionSource) FlushReplies(ctx context.Context) error {
	if err := p.Source.FlushReplies(ctx); err != nil {
		return err
	}
	if p.direct != nil && p.owners != nil && p.stream.nc.IsConnected() {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout/2)
		defer cancel()
		if err := p.release(ctx, p.owned); err != nil {
			p.Diagnostics.Warn("cannot release partitions; this log owns them until it is started without them", "error", err)
		}
	}
	return nil
}

func (p *partitionSource) retry(ctx context.Context, try func(context.Context) error) error {
	return retryUntilReady(ctx, p.stream.nc, streams.BaseName(p.Name), func(ctx context.Context) error {
		err := try(ctx)
		if err != nil && !isPermanent(err) && ctx.Err() == nil {
			p.setWaitErr(err)
		}
		return err
	})
}

// prepare rejects settings that conflict with the other collectors', and returns the partitions that we own and no longer want.
func (p *partitionSource) prepare(ctx context.Context) (unwanted []int, err error) {
	s := p.stream
	if p.direct == nil {
		if err := s.checkServer(ctx); err != nil {
			return nil, err
		}
	}
	p.owners, err = openOwnerStore(ctx, s, p.direct == nil)
	if p.owners == nil {
		return nil, err
	}
	if base, err := s.lookUp(ctx, streams.BaseName(s.Name)); err != nil {
		return nil, err
	} else if base != nil && nested(base.CachedInfo().Config.Subjects, partitionSubjects(p.Prefix, p.Partitions.List)) {
		return nil, unpartitionedStreamError(base.CachedInfo().Config)
	}
	for n := range p.Partitions.Total {
		switch e, err := p.owners.get(ctx, n); {
		case err != nil:
			return nil, err
		case e.Owner != "" && e.PartitionCount != p.Partitions.Total:
			return nil, setupErrorf("the log in %s has partition %d of %d: LOGBRAID_PARTITIONS must end in /%[3]d for every collector; "+
				"to change that number, first start each once with none/%[3]d", e.LogLocation, n, e.PartitionCount)
		case e.Owner == s.Name && !p.Partitions.Has(n):
			if err := p.reportPreviousOwner(n, e); err != nil {
				return nil, err
			}
			unwanted = append(unwanted, n)
			p.inheritRuns(e) // our stream may still hold a batch that the previous owner wrote
		}
	}
	return unwanted, nil
}

// acquire adds to owned the wanted partitions that are free or already ours.
func (p *partitionSource) acquire(ctx context.Context) error {
	if p.owners == nil {
		p.owned = p.Partitions.List
		return nil
	}
	var ownedErr error
	for _, n := range without(p.Partitions.List, p.owned) {
		e, err := p.owners.get(ctx, n)
		if err != nil {
			return err
		}
		if e.Owner != "" && e.Owner != p.stream.Name {
			ownedErr = fmt.Errorf("partition %d still belongs to the log in %s: start that collector without it (LOGBRAID_PARTITIONS=none/%d retires it); "+
				"if its directory is lost, start its replacement with LOGBRAID_STREAM=%s; "+
				"if that log has another LOGBRAID_PREFIX, set a LOGBRAID_STREAM other than %s for this one",
				n, e.LogLocation, e.PartitionCount, e.Owner, streams.BaseName(e.Owner))
			continue
		}
		if err := p.reportPreviousOwner(n, e); err != nil {
			return err
		}
		// Write even if it is already ours: a server that is cut off from its cluster may have returned a stale message.
		e.PartitionCount = p.Partitions.Total
		e.Owner = p.stream.Name
		e.LogID = p.LogID
		e.LogLocation = p.stream.positionConsumer.logLocation
		if err := p.owners.set(ctx, n, e); err != nil {
			return err
		}
		p.inheritRuns(e)
		p.owned = append(p.owned, n)
		slices.Sort(p.owned)
	}
	if ownedErr != nil {
		p.setWaitErr(ownedErr)
	}
	return nil
}

// acquireLoop takes the remaining partitions as they become free.
func (p *partitionSource) acquireLoop(ctx context.Context) {
	for len(p.stats().Waiting) > 0 && backoff.Wait(ctx, acquireEvery) {
		err := p.acquire(ctx)
		if added := without(p.owned, p.stats().Taken); len(added) > 0 {
			p.OnPartitions(p.owned, nil)
			err = p.listen(ctx, added)
			if err == nil {
				p.markReceiving()
			}
		}
		if err != nil && ctx.Err() == nil {
			p.setWaitErr(err)
		}
	}
}

func (p *partitionSource) listen(ctx context.Context, added []int) error {
	if p.direct != nil {
		return p.direct.subscribeAll(ctx, partitionSubjects(p.Prefix, added))
	}
	s := p.stream
	s.goroutines.stop()
	defer s.goroutines.start(s.run, s.purgeLoop)
	s.config.Subjects = p.streamSubjects()
	return s.open(ctx)
}

func (p *partitionSource) markReceiving() {
	p.mu.Lock()
	added := without(p.owned, p.receiving)
	p.receiving = slices.Clone(p.owned)
	p.mu.Unlock()
	if len(added) > 0 {
		p.logPartitions("partitions taken", added)
	}
}

func (p *partitionSource) logPartitions(msg string, partitions []int) {
	fields := []any{"partitions", wire.Partitions{Total: p.Partitions.Total, List: partitions}.String(), "stream", p.stream.Name}
	p.LogInfo(msg, fields...)
	p.Diagnostics.Info(msg, fields...)
}

// setWaitErr records why partitions are not taken yet, and logs the reason when it changes.
func (p *partitionSource) setWaitErr(err error) {
	err = natsconn.ExplainDisconnected(err)
	p.mu.Lock()
	before := p.waitErr
	p.waitErr = err
	p.mu.Unlock()
	if before == nil || before.Error() != err.Error() {
		p.Diagnostics.Warn("waiting for partitions", "error", err)
	}
}

// annotate adds to a batch the progress of its run under earlier owners, and checks the server's subject mapping.
func (p *partitionSource) annotate(m *Message) {
	b, err := wire.ParseBatch(m.Header)
	if err != nil {
		return
	}
	subject, n := wire.CutPartition(p.Prefix, m.Subject)
	if app, worker, err := wire.ParseSubject(p.Prefix, subject); err == nil && n != wire.PartitionOf(app, worker, p.Partitions.Total) {
		p.reportMappingMismatch(m.Subject)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	m.HandoverProgress = p.handoverProgress[b.Run]
}

func (p *partitionSource) blockedErr() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case len(p.receiving) < len(p.Partitions.List):
		return p.waitErr
	case time.Since(p.mappingErrAt) < unownedAfter:
		return p.mappingErr
	}
	return nil
}

func (p *partitionSource) stats() *PartitionStats {
	p.mu.Lock()
	defer p.mu.Unlock()
	return &PartitionStats{
		Of:      p.Partitions.Total,
		Taken:   append([]int{}, p.receiving...),
		Waiting: without(p.Partitions.List, p.receiving),
		Untaken: p.coverage.unowned(),
	}
}

func without(all, some []int) []int {
	return slices.DeleteFunc(slices.Clone(all), func(n int) bool { return slices.Contains(some, n) })
}
