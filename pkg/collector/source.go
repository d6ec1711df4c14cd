package collector

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/broker/source"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// PartitionStats say which partitions this collector and the others take.
type PartitionStats struct {
	Of      int   `json:"of"`
	Taken   []int `json:"taken"`             // by this collector
	Waiting []int `json:"waiting,omitempty"` // wanted by this collector, and not yet handed over by their last owner
	Untaken []int `json:"untaken,omitempty"` // by any running collector
}

func (s *PartitionStats) String() string {
	text := wire.Partitions{Of: s.Of, List: s.Taken}.String()
	if len(s.Waiting) > 0 {
		text += ", waiting for " + wire.Ranges(s.Waiting)
	}
	if len(s.Untaken) > 0 {
		text += ", no collector takes " + wire.Ranges(s.Untaken)
	}
	return text
}

// shared reports whether other collectors get a part of the records.
func (p *plan) shared() bool { return len(p.Apps) > 0 || p.partitions.Of > 0 }

// takes reports whether a worker's records come to this collector.
func (p *plan) takes(app, worker string) bool {
	if of := p.partitions.Of; of > 0 {
		return p.partitions.Has(wire.PartitionOf(app, worker, of))
	}
	return len(p.Apps) == 0 || slices.ContainsFunc(p.Apps, func(a string) bool { return strings.TrimSpace(a) == app })
}

// openSource checks that no other collector takes the same records, and returns their source, not yet started.
func (w *writer) openSource(ctx context.Context, p *plan, nc *nats.Conn) (source.Source, error) {
	who := ""
	if p.Delivery == DeliveryDirect {
		host, _ := os.Hostname()
		who = fmt.Sprintf("process %d on %s, log directory %s", os.Getpid(), host, p.dir)
	}
	if err := source.Claim(ctx, nc, p.Prefix, p.Apps, who, w.notes.log); err != nil {
		return nil, err
	}
	stream, err := source.NewStream(nc, source.StreamOptions{
		Name: p.Stream.Name, Prefix: p.Prefix, Apps: p.Apps, MaxBytes: p.Stream.MaxBytes, Compression: p.Stream.Compression, Replicas: p.Stream.Replicas,
		Keep: p.keep, Forget: p.Stream.Forget, Dir: p.dir,
		Synced: w.dir.Synced, Report: w.notes.report, Diagnostics: w.notes.log,
	}, w.queue)
	if p.Delivery == DeliveryDirect && err == nil {
		return source.NewDirect(nc, p.Prefix, w.queue, p.Apps...).After(stream), nil
	}
	return stream, err
}

// sourceState returns why records cannot arrive, "" if they can, and the partitions, nil if there are none.
func (w *writer) sourceState() (blocked string, partitions *PartitionStats) {
	return "", nil
}
