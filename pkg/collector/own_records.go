package collector

import (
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
	ownWorker = layout.OwnWorker
)

// maxRecord is the longest line that the collector itself makes.
const maxRecord = 256 << 10

func (w *writer) newRun(app, worker string) *run {
	return w.addRun(record.Identity{App: app, Worker: worker, Run: wire.NewRun()})
}

func (w *writer) addRun(id record.Identity) *run {
	r := &run{id: id, local: true}
	w.identify(r)
	w.table.add(r)
	return r
}

// writeOwn writes one record of such a run.
func (w *writer) writeOwn(g *group, body []byte, r *run) error {
	next := r.now
	next.last++
	g.advance(r, next)
	w.line = append(w.line[:0], body...)
	w.line = append(w.line, r.tail...)
	w.line = wire.AppendEnd(w.line, next.last)
	return w.router.route(g, w.line, 1, r)
}

// writeNote writes one of the collector's own records. It is committed or discarded with the group.
func (w *writer) writeNote(g *group, n note) error {
	w.counts.Own++
	return w.writeOwn(g, n, w.self)
}

// note makes a record about the run.
func (r *run) note(level record.Level, msg string, fields ...any) note {
	return ownBody(level, msg, append([]any{"of_app", r.id.App, "of_worker", r.id.Worker, "of_run", r.id.Run}, fields...)...)
}

// writeGap logs a gap record if records of a run are missing, up to the seq last.
func (w *writer) writeGap(g *group, r *run, last uint64, v decision) error {
	switch {
	case v.unseen > 0:
		return w.writeNote(g, r.note(record.Info, wire.MsgUnseen,
			"first", r.now.last+1, "last", last, "count", v.unseen, "reason", string(cmp.Or(w.origin(g), deletedFile))))
	case v.lost > 0:
		return w.writeNote(g, ownBody(record.Error, wire.MsgLost,
			"lost_app", r.id.App, "lost_worker", r.id.Worker, "lost_run", r.id.Run, "count", v.lost,
			"first", r.now.last+1, "last", last, // somewhere in first to last; drops may lie between
		))
	}
	return nil
}
