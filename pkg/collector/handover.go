package collector

import (
	"slices"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
)

// A run may close while another log has its partition. No later batch reports that, so its end comes back with the partition.

// cleanEndOf returns the end of a run that has closed in this log. One that has lost records is left open in the earlier logs,
// which would otherwise count as complete once this collector no longer answers. Any goroutine may call it.
func (t *runTable) cleanEndOf(run string) (_ source.RunEnd, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.find(run)
	if r == nil || !r.committed.ended || r.committed.Lost > r.committed.verdictState.settled.Lost {
		return source.RunEnd{}, false
	}
	return source.RunEnd{Run: run, LastSeq: r.committed.lastSeq, Dropped: r.committed.Dropped}, true
}

// queueRunEnds has the next commit close runs that have ended in other logs. Any goroutine may call it.
func (w *writer) queueRunEnds(ends []source.RunEnd) {
	w.queueStartRecord()
	w.table.mu.Lock()
	w.table.pendingRunEnds = append(w.table.pendingRunEnds, ends...)
	w.table.mu.Unlock()
	w.reporter.notify()
}

func (t *runTable) peekRunEnds() []source.RunEnd {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clip(t.pendingRunEnds)
}

// applyRunEnds closes those of the group's ended runs that are open in this log.
func (w *writer) applyRunEnds(g *commitGroup) error {
	for _, end := range g.runEnds {
		r := w.table.runs[end.Run]
		if r == nil || r.pending.ended || r.pending.lastSeq > end.LastSeq {
			continue
		}
		if err := w.markResponsive(g, r); err != nil {
			return err
		}
		if err := w.applyHandover(g, r, source.Progress{LastSeq: end.LastSeq, Dropped: end.Dropped}, wire.Batch{}); err != nil {
			return err
		}
		next := r.pending
		next.ended = true
		next.sendsHeartbeats = false
		w.advance(g, r, next)
	}
	return nil
}
