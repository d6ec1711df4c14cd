package collector

import (
	"context"
	"slices"
	"strings"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/pkg/record"
)

// PartitionStats lists the partitions by their state, as this collector sees them.
type PartitionStats struct {
	Of      int   `json:"of"`
	Taken   []int `json:"taken"`             // by this collector
	Waiting []int `json:"waiting,omitempty"` // wanted by this collector, and not yet handed over by their last owner
	Untaken []int `json:"untaken,omitempty"` // by any running collector
}

func (s *PartitionStats) String() string {
	text := wire.Partitions{Total: s.Of, List: s.Taken}.String()
	if len(s.Waiting) > 0 {
		text += ", waiting for " + wire.FormatRanges(s.Waiting)
	}
	if len(s.Untaken) > 0 {
		text += ", no collector takes " + wire.FormatRanges(s.Untaken)
	}
	return text
}

// isSharded reports whether other collectors get some of the records.
func (rc *resolvedConfig) isSharded() bool { return len(rc.Apps) > 0 || rc.partitions.Total > 0 }

// collectsFrom reports whether a worker's records come to this collector.
func (rc *resolvedConfig) collectsFrom(app, worker string) bool {
	if of := rc.partitions.Total; of > 0 {
		return rc.partitions.Has(wire.PartitionOf(app, worker, of))
	}
	return len(rc.Apps) == 0 || slices.ContainsFunc(rc.Apps, func(a string) bool { return strings.TrimSpace(a) == app })
}

// openSource checks that no other collector takes the same records, and returns their source, not yet started.
func (w *writer) openSource(ctx context.Context, p *resolvedConfig, nc *nats.Conn, part *partRecorder) (source.Source, error) {
	return source.Open(ctx, nc, source.Options{
		StreamOptions: source.StreamOptions{
			Name:            p.Stream.Name,
			Prefix:          p.Prefix,
			Apps:            p.Apps,
			MaxBytes:        p.Stream.MaxBytes,
			Compression:     p.Stream.Compression,
			Replicas:        p.Stream.Replicas,
			DuplicateWindow: p.Stream.Duplicates,
			StreamsOnDisk:   p.Stream.OnDisk,
			Domain:          p.NATS.Domain,
			Retention:       p.streamRetention,
			AbsenceTimeout:  p.Stream.Forget,
			Dir:             p.dir,
			Failover:        p.Failover,
			SyncedPosition:  w.dir.SyncedPosition,
			RequestSync:     w.dir.RequestSync,
			OnGap:           w.onStreamGap,
			Diagnostics:     w.reporter.log,
			LogError: func(msg string, fields ...any) {
				w.queueStartRecord()
				w.reporter.reportError(msg, fields...)
			},
		},
		Direct:          p.Delivery == DeliveryDirect,
		Partitions:      p.partitions,
		CommittedRuns:   w.committedRuns,
		EndOfRun:        w.table.cleanEndOf,
		OnRunEnds:       w.queueRunEnds,
		LogID:           part.logID,
		OnPreviousOwner: part.recordPreviousOwner,
		OnPartitions:    part.recordCoverage,
		LogInfo: func(msg string, fields ...any) {
			w.queueStartRecord()
			w.reporter.queueRecord(record.Info, msg, fields...)
		},
	}, w.queue)
}

// committedRuns returns how far the log has each publisher's run. It omits packed runs, which cleanEndOf finds.
func (w *writer) committedRuns() (runs []source.RunProgress) {
	w.table.mu.Lock()
	defer w.table.mu.Unlock()
	for _, r := range w.table.runs {
		if r.isListed() {
			runs = append(runs, source.RunProgress{
				Identity: r.id,
				Progress: source.Progress{LastSeq: r.committed.lastSeq, Dropped: r.committed.Dropped},
				Ended:    r.committed.ended,
			})
		}
	}
	return runs
}

// sourceState returns why records cannot arrive, "" if they can, and the partitions, nil if there are none.
func (w *writer) sourceState() (blocked string, partitions *PartitionStats) {
	watched, ok := w.source.(*source.MonitoredSource)
	if !ok {
		return "", nil
	}
	if err := watched.BlockedErr(); err != nil {
		blocked = err.Error()
	}
	return blocked, (*PartitionStats)(watched.PartitionStats())
}

// addStreamStats describes the stream and its readers. They are apart so that StreamStats stays comparable.
func (w *writer) addStreamStats(stats *Stats) {
	s := w.source.Stats()
	if s == nil {
		return
	}
	for _, c := range s.Consumers {
		stats.Consumers = append(stats.Consumers, ConsumerStats(c))
	}
	for _, r := range s.LiveReaders {
		stats.LiveReaders = append(stats.LiveReaders, LiveReaderStats(r))
	}
	stats.Stream = &StreamStats{
		Name:         s.Name,
		Created:      s.Created,
		Committed:    s.Committed,
		Last:         s.Last,
		Pending:      s.Pending,
		PendingBytes: s.PendingBytes,
		Messages:     s.Messages,
		Bytes:        s.Bytes,
		MaxBytes:     s.MaxBytes,
		Room:         s.Room,
		Trouble:      s.Trouble,
	}
}
