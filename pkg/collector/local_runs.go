package collector

import (
	"bytes"
	"cmp"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// This file writes the records whose seqs the collector assigns: its own, and those of foreign messages (foreign.go). So every
// line of the log has all keys, and the seqs of each run have no gaps.

// The identity of the collector's own records. Its run is new at every start, like a publisher's.
const (
	ownApp    = layout.OwnApp
	ownWorker = layout.CollectorWorker
)

// maxLocalRecordLen is the longest line that the collector itself makes.
const maxLocalRecordLen = 256 << 10

func (w *writer) newLocalRun(app, worker string) *runState {
	return w.addLocalRun(record.Identity{App: app, Worker: worker, Run: wire.NewRunID()})
}

func (w *writer) addLocalRun(id record.Identity) *runState {
	r := &runState{id: id, isLocal: true}
	w.cacheTrailerAndHandlers(r)
	w.table.add(r)
	return r
}

// writeLocalRecord writes one record of such a run.
func (w *writer) writeLocalRecord(g *commitGroup, body []byte, r *runState) error {
	next := r.pending
	next.lastSeq++
	g.advance(r, next)
	w.line = append(w.line[:0], body...)
	w.line = append(w.line, r.trailer...)
	w.line = wire.AppendSeqEnd(w.line, next.lastSeq)
	g.tally.add(r.id.App, w.line, wire.SummaryOf(w.line))
	if g.merges && r != w.collectorRun { // a foreign record must not overtake the gathered ones either
		g.hold(bytes.Clone(w.line), r)
		return nil
	}
	return w.router.route(g, w.line, 1, r)
}

// writeCollectorRecord writes one of the collector's own records. It is committed or discarded with the group.
func (w *writer) writeCollectorRecord(g *commitGroup, rec collectorRecord) error {
	w.counts.Own++
	g.routingShown = rec.shown
	defer func() { g.routingShown = false }()
	return w.writeLocalRecord(g, rec.body, w.collectorRun)
}

// writeGapRecord logs a gap record if records of a run are missing, up to the seq last.
func (w *writer) writeGapRecord(g *commitGroup, r *runState, last uint64, v decision) error {
	switch {
	case v.unseen > 0:
		reason := cmp.Or(w.unseenReason(g, r.id.Run), reasonRebuilt)
		if reason == reasonEvicted && r.pending.lastSeq == 0 {
			w.counts.MaybeLost += v.unseen
		}
		return w.writeCollectorRecord(g, r.newCollectorRecord(record.Info, wire.MsgRecordsNotSeen,
			"first", r.pending.lastSeq+1, "last", last, "count", v.unseen, "reason", string(reason)))
	case v.lost > 0:
		return w.writeCollectorRecord(g, newCollectorRecord(record.Error, wire.MsgLost,
			"lost_app", r.id.App, "lost_worker", r.id.Worker, "lost_run", r.id.Run, "count", v.lost,
			"first", r.pending.lastSeq+1, "last", last, // somewhere in first to last; drops may lie between
		))
	}
	return nil
}
