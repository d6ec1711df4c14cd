package collector

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"

	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// "verify --accept" leaves a journal.Settlement in the state directory. The writer commits it and removes the file.

// acceptAndExpireFindings commits a pending settlement and an expiry pass, if either is due.
func (w *writer) acceptAndExpireFindings() {
	w.settlement, w.expiryDue = w.readSettlement(), w.needsExpiryPass()
	if w.settlement == nil && !w.expiryDue {
		return
	}
	hasSettlement := w.settlement != nil
	w.commitNext()
	w.settlement, w.expiryDue = nil, false // after a failure, the next periodic check finds them again
	if w.retryTimer == nil && (hasSettlement || w.findingsExpired) {
		w.findingsExpired = false
		w.handleDirError(w.dir.Audit())
	}
	if w.retryTimer == nil && hasSettlement && w.canClearDamage() {
		w.clearDamageDue = true
		w.commitNext()
	}
	if w.retryTimer == nil && hasSettlement {
		_ = os.Remove(layout.StatePath(w.dir.Path(), layout.SettlementFile)) // if it stays, acceptFindings recognises it by its time
	}
}

func (w *writer) readSettlement() *journal.Settlement {
	var s journal.Settlement
	found, err := statefile.Load(layout.StatePath(w.dir.Path(), layout.SettlementFile), journal.SettlementVersion, &s)
	if found && err != nil {
		w.reporter.logThrottled(slog.LevelWarn, "cannot accept findings", "", "error", err)
	}
	if !found || err != nil {
		return nil
	}
	return &s
}

// acceptFindings adds a settlement to the group, unless an earlier group has committed it.
func (w *writer) acceptFindings(g *commitGroup, s *journal.Settlement) error {
	if previous := w.history(g).Accepted; previous != nil && previous.Time.Equal(s.Time) {
		return nil
	}
	for id, accepted := range s.Runs {
		r := w.table.runs[id]
		if r == nil {
			continue
		}
		next := r.pending
		old := next.verdictState.settled
		stillSilent := accepted.LastSeq == next.lastSeq && next.verdictState.silentSince != 0
		next.verdictState.settled = capSettled(verdict.Settled{
			Lost: max(old.Lost, accepted.Lost), Dropped: max(old.Dropped, accepted.Dropped), Unseen: max(old.Unseen, accepted.Unseen),
			End: old.End || accepted.End && stillSilent,
		}, next.runCounts().FullSettlement())
		g.advance(r, next)
	}
	for id, last := range w.dir.RolledBackSeqs() {
		if last <= s.RolledBackSeqs[id] {
			g.settledRollbacks = append(g.settledRollbacks, id)
		}
	}
	h := w.mutableHistory(g)
	for _, f := range s.History.Findings() {
		*h = h.WithSettled(f.Cause, s.History)
	}
	h.FoundAt = nil // or a later finding of the same count would take the time of an accepted one
	accepted := s.Acceptance
	accepted.Findings = h.Accepted.Merge(&s.Acceptance).Findings
	h.Accepted, h.AcceptedAt = &accepted, w.dir.LogicalTime()
	h.AcceptedFindings = slices.SortedFunc(slices.Values(s.History.AcceptedFindings), verdict.AcceptedFinding.Compare)
	notice := newCollectorRecord(record.Warn, wire.MsgFindingsAccepted,
		"by", s.By, "reason", s.Reason, "findings", verdict.Describe(s.Findings))
	return w.writeCollectorRecord(g, notice)
}

// Recover repairs a log directory as [Start] does, without connecting or receiving records. It rolls back an interrupted
// commit, rebuilds a lost journal, and commits the findings accepted with "logbraid verify --accept". Its own records go to the
// directory's JSON files. Like Start, it fails if a collector is using the directory.
func Recover(ctx context.Context, dir string) error {
	p, err := Config{Dir: dir}.resolve()
	if err != nil {
		return err
	}
	if err := p.useExistingJSONFiles(); err != nil {
		return err
	}
	w, err := newWriter(ctx, p)
	if err != nil {
		return err
	}
	// Damage to the active files is detected by the first write to them.
	w.reporter.queueRecord(record.Info, "log directory recovered")
	w.commitNext()
	if w.retryTimer == nil {
		w.handleDirError(w.dir.Audit())
	}
	if w.retryTimer == nil {
		w.commitNext()
	}
	if w.retryTimer == nil {
		w.acceptAndExpireFindings()
	}
	_, err = w.health.currentStall()
	if err != nil {
		err = fmt.Errorf("write the log: %w", err)
	}
	return errors.Join(err, w.router.close(ctx), w.dir.Close())
}

// useExistingJSONFiles replaces the default handlers by the directory's JSON files that get every record, or else by one with a
// filter. They neither rotate nor expire.
func (rc *resolvedConfig) useExistingJSONFiles() error {
	outputs, found := layout.ReadHandlers(rc.dir)
	if !found {
		main, err := layout.FindMainLog(rc.dir)
		if err != nil {
			return err
		}
		outputs = []layout.FileHandler{{Path: main.Name, JSON: true}}
	}
	outputs = slices.DeleteFunc(outputs, func(o layout.FileHandler) bool { return !o.JSON || o.Former })
	if len(outputs) == 0 {
		return fmt.Errorf("%w in %s", layout.ErrNoLog, rc.dir)
	}
	chosen := slices.DeleteFunc(slices.Clone(outputs), func(o layout.FileHandler) bool { return o.Filter != "" })
	if len(chosen) == 0 {
		chosen = outputs[:1]
	}
	spec := rc.handlers[0]
	rc.handlers = nil
	for _, o := range chosen {
		spec.Destination, spec.URL = o.Path, "json://"+o.Path
		rc.handlers = append(rc.handlers, spec)
	}
	return nil
}
