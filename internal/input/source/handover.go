package source

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/logbraid/logbraid/internal/base/backoff"
	"github.com/logbraid/logbraid/internal/broker/streams"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// A PreviousOwner is the log that had a partition last.
type PreviousOwner struct {
	Partition  int
	LogID      string // optional in version 1 of the entry; without it, this may be our own log
	Location   string
	HandedOver bool // otherwise we take the partition by using that log's stream name
}

// A RunEnd is the final progress of a run that began in one log and closed in a later one.
type RunEnd struct {
	Run     string `json:"run"`
	LastSeq uint64 `json:"last"`
	Dropped uint64 `json:"dropped,omitempty"`
}

// maxRunEnds is how many of its latest run ends a partition keeps. Without its end, a run stays unfinished in the earlier log.
const maxRunEnds = 1000

// reportPreviousOwner must be called before e is overwritten.
func (p *partitionSource) reportPreviousOwner(partition int, e ownership) error {
	if e.LogLocation == "" || e.LogID == p.LogID {
		return nil
	}
	return p.OnPreviousOwner(PreviousOwner{Partition: partition, LogID: e.LogID, Location: e.LogLocation, HandedOver: e.Owner == ""})
}

func (p *partitionSource) inheritRuns(e ownership) {
	if len(e.RunEnds) > 0 {
		p.OnRunEnds(e.RunEnds)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for run, progress := range e.Runs {
		p.handoverProgress[run] = Progress{LastSeq: progress[0], Dropped: progress[1]}
	}
}

// release frees partitions that we have stopped receiving.
func (p *partitionSource) release(ctx context.Context, partitions []int) error {
	if p.direct == nil {
		// The stream still stores and acknowledges messages that it received before its subjects changed. This fence queues
		// behind them.
		fence := fmt.Appendf(nil, `{"logger":%q,"msg":"handing over partitions","partitions":%q}`,
			wire.OwnLogger, wire.FormatRanges(partitions))
		requestCtx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		stored, err := p.stream.js.Publish(requestCtx, streams.HandoverSubject(p.stream.Name), fence)
		if err != nil {
			return err
		}
		backoff.Wait(ctx, maxClockSkew)
		for p.stream.Stats().Committed < stored.Sequence {
			if err := p.stream.CatchUp(ctx); err != nil || !backoff.Wait(ctx, 10*time.Millisecond) {
				return errors.Join(err, ctx.Err())
			}
		}
	}
	runs := p.CommittedRuns()
	for _, n := range partitions {
		e, err := p.owners.get(ctx, n)
		if err == nil && e.Owner == p.stream.Name {
			err = p.owners.set(ctx, n, p.releasedOwnership(n, e, runs))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// releasedOwnership returns e without an owner, and with its runs updated from our log.
func (p *partitionSource) releasedOwnership(partition int, e ownership, runs []RunProgress) ownership {
	e.Owner = ""
	e.LogID = p.LogID
	e.LogLocation = p.stream.positionConsumer.logLocation
	for run := range e.Runs { // only these are open in earlier logs
		if end, ok := p.EndOfRun(run); ok {
			e.RunEnds = append(e.RunEnds, end)
			delete(e.Runs, run)
		}
	}
	if e.Runs == nil {
		e.Runs = map[string][2]uint64{}
	}
	for _, r := range runs {
		switch {
		case r.Worker != "" && wire.PartitionOf(r.App, r.Worker, e.PartitionCount) != partition:
			// A run rebuilt from the files has no name yet.
		case r.Ended: // its publisher had every acknowledgement before it closed the run
			delete(e.Runs, r.Run)
		case r.LastSeq > e.Runs[r.Run][0]:
			e.Runs[r.Run] = [2]uint64{r.LastSeq, r.Dropped}
		}
	}
	limit := int(p.stream.nc.MaxPayload()-1024) / ownershipBytesPerRun
	if len(e.Runs) > limit {
		p.LogError("too many unfinished runs to hand over; a resent batch may be in two logs",
			"partition", partition, "runs", len(e.Runs), "limit", limit)
		for run := range e.Runs {
			if len(e.Runs) > limit {
				delete(e.Runs, run)
			}
		}
	}
	room := max(0, limit-len(e.Runs)) / 2 // an end takes up to twice the bytes of an open run
	e.RunEnds = e.RunEnds[len(e.RunEnds)-min(len(e.RunEnds), room, maxRunEnds):]
	return e
}
