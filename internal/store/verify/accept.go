package verify

import (
	"context"
	"fmt"
	"slices"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/store/journal"
)

// acceptanceTracker compares the findings that show only in the files with what the operator has accepted.
type acceptanceTracker struct {
	dirs     []*directory
	observed []verdict.AcceptedFinding // accepted or not
}

// observe records a finding, and returns how much of its count is not accepted.
func (t *acceptanceTracker) observe(cause verdict.Cause, key string, count uint64) uint64 {
	if count > 0 {
		t.observed = append(t.observed, verdict.AcceptedFinding{Cause: cause, Key: key, Count: count})
	}
	return t.unaccepted(cause, key, count)
}

func (t *acceptanceTracker) unaccepted(cause verdict.Cause, key string, count uint64) uint64 {
	if count == 0 {
		return 0
	}
	return verdict.SubSat(count, t.acceptedCount(cause, key))
}

// carryOver records a total that cannot be measured now. It uses the accepted count, or minCount if that is higher.
func (t *acceptanceTracker) carryOver(cause verdict.Cause, minCount uint64) {
	t.observe(cause, "", max(minCount, t.acceptedCount(cause, "")))
}

func (t *acceptanceTracker) acceptedCount(cause verdict.Cause, key string) (n uint64) {
	for _, d := range t.dirs {
		n = max(n, d.state.VerdictHistory.AcceptedCount(cause, key))
	}
	return n
}

// tornLinesKey returns the key under which the torn lines of a file are accepted.
func tornLinesKey(head uint32) string { return fmt.Sprintf("%08x", head) }

// A Result is a report, plus the state that other parts of logbraid need to act on it.
type Result struct {
	*Report
	dirs     []*directory
	observed []verdict.AcceptedFinding
}

// LogSummary returns the verdict with its runs, for [verdict.Merge].
func (r Result) LogSummary() verdict.LogSummary {
	return verdict.LogSummary{Verdict: r.Verdict, Runs: runCountsOf(r.dirs), Parts: r.Parts}
}

// Settlements returns, for each directory, the settlement that accepts all findings. The result is empty if nothing counts
// against either verify's verdict or a collector's.
func (r Result) Settlements(ctx context.Context, a verdict.Acceptance) (map[string]journal.Settlement, error) {
	a.Findings = r.Verdict.Findings
	all := map[string]journal.Settlement{}
	needed := !r.Verdict.Complete()
	for _, d := range r.dirs {
		d.state.UnpackRuns()
		h := d.state.VerdictHistory
		s := journal.Settlement{
			Version:        journal.SettlementVersion,
			Acceptance:     a,
			Runs:           map[string]journal.RunSettlement{},
			RolledBackSeqs: d.state.RolledBackSeqs,
			EarlierLogs:    d.part.Earlier,
			History:        verdict.History{Evicted: h.Evicted, Incidents: h.Incidents, Rejections: h.Rejections},
		}
		for id, run := range d.state.Runs {
			if settled := d.runCounts(id, run).FullSettlement(); settled != run.Settled {
				s.Runs[id] = journal.RunSettlement{LastSeq: run.LastSeq, Settled: settled}
			}
		}
		damaged := slices.ContainsFunc(h.Incidents, func(f verdict.Finding) bool { return f.Cause == verdict.Damaged })
		replaced := verdict.ReplacedFinding([]verdict.Part{d.part}).Count > 0
		hasFindings := len(s.Runs) > 0 || damaged || replaced
		all[d.path] = s
		needed = needed || hasFindings
	}
	if !needed {
		return nil, nil
	}
	observed, err := r.scanRedundantLogs(ctx)
	if err != nil {
		return nil, err
	}
	for path, s := range all {
		s.History.AcceptedFindings = observed
		all[path] = s
	}
	return all, nil
}

// scanRedundantLogs returns the observed findings, plus damage to logs that only duplicate another log. Such damage is not a
// finding now, but would become one once retention or logrotate deletes files of the other log.
func (r Result) scanRedundantLogs(ctx context.Context) ([]verdict.AcceptedFinding, error) {
	all := slices.Clone(r.observed)
	for _, d := range r.dirs {
		v := newVerifier(Options{Filtered: true})
		copies := *d
		copies.logs = d.redundantLogs
		copies.findings = nil
		copies.notes = nil
		if err := copies.read(ctx, v); err != nil {
			return nil, err
		}
		v.buildReport(ctx, []*directory{&copies})
		for _, e := range v.acceptance.observed {
			// A finding without a key is a total, and would also accept a later loss in the other log.
			sameFinding := func(old verdict.AcceptedFinding) bool { return old.Cause == e.Cause && old.Key == e.Key }
			if e.Key != "" && !slices.ContainsFunc(r.observed, sameFinding) {
				all = append(all, e)
			}
		}
	}
	return all, nil
}
