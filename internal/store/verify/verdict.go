package verify

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// buildReport builds the report and its verdict from the lines that were read and the state of the directories.
func (v *verifier) buildReport(ctx context.Context, dirs []*directory) {
	x := &v.acceptance
	removed := v.checkDirs(ctx, dirs)
	coverage := v.coverage(dirs)
	t := v.tally(coverage, dirs)
	r := v.report
	for _, f := range r.Files {
		t.corrupt += x.observe(verdict.Corrupt, tornLinesKey(f.headHash), f.Torn)
	}
	r.sumFiles()
	manyGaps := t.gapCount >= 10 && t.gapCount >= r.Records/100
	r.LooksFiltered = v.Filtered || manyGaps && !slices.ContainsFunc(dirs, func(d *directory) bool { return d.handlersKnown })
	var accepted *verdict.Acceptance
	for _, d := range dirs {
		t.addEvicted(d.state.VerdictHistory, coverage, len(dirs) > 1)
		countsLost := d.lacksLineCounts && (d.state.Rebuilt || !d.hasJournal)
		if countsLost && coverage == coverOrderOnly && !v.Filtered {
			d.addUnproven("uncounted", "the journal that counted the records in %s is gone, and no file holds them all", d.path)
		}
		t.findings = slices.Concat(t.findings, d.findings, d.historyFindings(dirs))
		r.Notes = append(r.Notes, d.notes...)
		accepted = accepted.Merge(d.state.VerdictHistory.Accepted)
		if d.part.ID != "" {
			r.Parts = append(r.Parts, d.part)
		}
	}
	t.findings = append(t.findings, verdict.ReplacedFinding(r.Parts))
	// The catalog also counts what gaps cannot show, and explains the gaps of runs that no journal lists.
	t.unexplained = verdict.SubSat(t.unexplained, verdict.SubSat(removed.all, t.removed))
	r.Lost = max(r.Lost, addSat(t.lost+t.unseen+max(t.removed, removed.all), t.unexplained))
	r.Missing = addSat(r.Lost, r.Dropped)
	t.removed = max(x.observe(verdict.Removed, "", t.removed), removed.unaccepted)
	unexplained := verdict.Finding{Cause: verdict.Lost, Count: x.observe(verdict.Lost, "", t.unexplained)}
	if coverage == coverOrderOnly { // gaps cannot be detected now, but may be once the collector has stopped
		x.carryOver(verdict.Removed, removed.all)
		x.carryOver(verdict.Lost, 0)
		x.carryOver(verdict.Dropped, 0)
	}
	if v.someFilesOnly && !v.Partial {
		unexplained.Cause = verdict.Unseen
	}
	if t.removed > 0 && !slices.ContainsFunc(dirs, (*directory).rulesOutFilter) {
		t.findings = append(t.findings, verdict.Finding{Cause: verdict.Unproven, Count: 1, Detail: fmt.Sprintf(
			"%s not in the files, and the handlers are not recorded; if a filter is the cause, use --filtered",
			english.Count(t.removed, "record is", "records are"))})
		r.LooksFiltered = true
		t.removed = 0
	}
	if t.unprovenRuns > 0 {
		text := fmt.Sprintf("the journal was rebuilt, so records missing at the end of %s from before cannot be detected",
			english.Count(t.unprovenRuns, "run", "runs"))
		if slices.ContainsFunc(dirs, func(d *directory) bool { return d.checkAllLogs }) {
			t.findings = append(t.findings, verdict.Finding{
				Cause:  verdict.Unproven,
				Count:  1,
				Detail: text + "; name the log's files to check only those",
			})
		} else {
			r.Notes = append(r.Notes, text)
		}
	}
	if t.activeRuns > 0 {
		r.Notes = append(r.Notes, describeOpenRuns(dirs, t.activeRuns))
	}
	slices.Sort(r.Notes)
	r.Notes = slices.Compact(r.Notes)
	r.Verdict = verdict.Of(append(t.findings, unexplained,
		verdict.Finding{Cause: verdict.Removed, Count: t.removed},
		verdict.Finding{
			Cause: verdict.Dropped,
			Count: x.observe(verdict.Dropped, "", addSat(t.droppedReported, verdict.SubSat(t.droppedUnlisted, t.droppedEvicted))),
		},
		verdict.Finding{Cause: verdict.Corrupt, Count: t.corrupt},
	)...)
	r.Verdict.Accepted = accepted
	partial := r.Verdict.Count(verdict.Unseen) > 0 || r.Verdict.Count(verdict.Unfinished) > 0
	alone := len(dirs) == 1 && dirs[0].state.SplitAcrossLogs
	if partial && alone {
		r.Notes = append(r.Notes,
			"after a failover or handover, another collector has the rest of a run; verify their directories together")
	}
	// An empty file proves something only if a journal shows that all records were filtered out or have expired.
	provesNothing := r.Records == 0 && (t.listedRuns == 0 || r.TextLines > 0)
	if provesNothing && r.Verdict.Complete() && accepted == nil {
		r.Verdict = r.Verdict.With(verdict.Finding{Cause: verdict.Unproven, Count: 1, Detail: "the files hold no record"})
	}
	r.Runs.verdict = r.Verdict
	r.OK = r.Verdict.Without(verdict.Dropped).Complete()
}

// describeOpenRuns names the directories whose collectors are running, and says how far their open runs are checked.
func describeOpenRuns(dirs []*directory, openRuns int) string {
	var running []string
	for _, d := range dirs {
		if d.collectorRunning {
			running = append(running, d.path)
		}
	}
	return fmt.Sprintf("%s running on %s; %s last commit",
		english.Plural(len(running), "a collector is", "collectors are"), strings.Join(running, ", "),
		english.Count(openRuns, "open run is checked up to its", "open runs are checked up to their"))
}

// checkDirs checks the catalogs and the buffers, and returns what the files lack. The directories of a Scan are checked already.
func (v *verifier) checkDirs(ctx context.Context, dirs []*directory) (removed missingCount) {
	v.acceptance.dirs = dirs
	for _, d := range dirs {
		d.acceptance = &v.acceptance
		if !d.fromScan {
			d.removed = d.checkFiles(v)
			d.checkBuffers(ctx, dirs)
		}
		removed = removed.plus(d.removed)
	}
	return removed
}

// coverage returns what the sequence numbers of all files together can prove.
func (v *verifier) coverage(dirs []*directory) coverage {
	if v.Filtered {
		return coverOrderOnly
	}
	coverage := coverAll
	logs := 0
	running := false
	for _, d := range dirs {
		coverage = max(coverage, d.coverage)
		running = running || d.collectorRunning
		for _, l := range d.logs {
			if l.Handler.JSON {
				logs++
			}
		}
	}
	// Several logs expire and are read at different times, and merged spans no longer interleave correctly.
	mayNotAlign := coverage > coverAll || running || v.shrunk
	if logs > 1 && mayNotAlign {
		return coverOrderOnly
	}
	if v.Partial {
		return max(coverage, coverSuffix)
	}
	return coverage
}

// A tally is what is missing of all runs, by cause.
type tally struct {
	findings []verdict.Finding // counted by the journals, and not settled
	corrupt  uint64            // torn lines that are not accepted

	lost, unseen, removed        uint64 // settled or not
	droppedReported              uint64 // reported by records in the files, beyond what the journals count
	unexplained, droppedUnlisted uint64 // of runs that no journal lists
	droppedEvicted               uint64
	gapCount                     uint64 // number of gaps in the runs that have lost records
	unprovenRuns                 uint64 // runs that a rebuilt journal took from their lines alone
	activeRuns                   int
	listedRuns                   int // those that a journal has
}

// tally adds the runs to the report, and returns the totals.
func (v *verifier) tally(coverage coverage, dirs []*directory) (t tally) {
	c := v.newRunChecker(dirs, coverage)
	rows := Rows{checker: c, all: make([]runNumber, 0, v.runs.names.len())}
	for n := range v.runs.names.len() {
		run := c.check(n)
		if c.listed[n] {
			t.addListed(&run, dirs)
		} else {
			t.unexplained = addSat(t.unexplained, run.Lost)
			t.droppedUnlisted = addSat(t.droppedUnlisted, run.Dropped)
		}
		if run.Lost > 0 {
			t.gapCount += run.gapCount
		}
		if run.isSuspect() {
			rows.suspects = append(rows.suspects, n)
		}
		empty := run.Count == 0 && run.Missing == 0 && len(run.Findings) == 0
		if !c.listed[n] || !empty {
			rows.all = append(rows.all, n)
			v.report.addRun(&run.RunReport)
		}
	}
	// The verdict shows the first finding of each cause, which must not depend on the order of reading.
	slices.SortFunc(rows.suspects, func(m, n runNumber) int { return strings.Compare(v.runs.names.id(m), v.runs.names.id(n)) })
	for _, n := range rows.suspects {
		run := c.check(n)
		v.acceptance.observe(verdict.Corrupt, run.Run, run.Duplicates+run.OutOfOrder)
		t.findings = append(t.findings, run.Findings...)
	}
	v.report.Runs = rows
	return t
}

// addListed adds a run that a journal has.
func (t *tally) addListed(run *checkedRun, dirs []*directory) {
	t.listedRuns++
	t.lost = addSat(t.lost, run.summary.Lost)
	t.unseen = addSat(t.unseen, run.summary.Unseen)
	t.removed = addSat(t.removed, run.holes.Count)
	t.droppedReported = addSat(t.droppedReported, run.extraDrops.Count)
	settled := func(d *directory) bool { return d.state.Run(run.Run).Settled.End }
	fromLinesOnly := run.summary.Name == "" && run.Count > 0
	own := run.App == layout.OwnApp && run.Worker == layout.CollectorWorker
	if fromLinesOnly && !own && !slices.ContainsFunc(dirs, settled) {
		t.unprovenRuns++
	}
	if run.summary.Active {
		t.activeRuns++
	}
}

// addEvicted adds the counts of the runs that have left a journal's table, without counting their gaps twice.
func (t *tally) addEvicted(h verdict.History, coverage coverage, multipleDirs bool) {
	e := h.Evicted
	if multipleDirs && coverage == coverAll {
		e.Unseen = min(e.Unseen, t.unexplained)
	} else if multipleDirs {
		e.Unseen = verdict.SubSat(e.Unseen, h.HandedOverCount)
	}
	t.lost = addSat(t.lost, e.Lost)
	t.unseen = addSat(t.unseen, e.Unseen)
	t.unexplained = verdict.SubSat(t.unexplained, e.Lost+e.Unseen)
	t.droppedEvicted = addSat(t.droppedEvicted, e.NetDropped())
	counts := verdict.Of(h.Findings()...)
	t.findings = append(t.findings,
		verdict.Finding{Cause: verdict.Lost, Count: counts.Count(verdict.Lost)},
		verdict.Finding{Cause: verdict.Dropped, Count: counts.Count(verdict.Dropped)},
		verdict.Finding{Cause: verdict.Unseen, Count: min(e.Unseen, counts.Count(verdict.Unseen))})
}
