package verify

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// buildReport builds the report and its verdict from the lines that were read and the state of the directories.
func (v *verifier) buildReport(ctx context.Context, dirs []*directory) {
	summaries := verdict.SummarizeRuns(runCountsOf(dirs))
	x := &v.acceptance
	removed := v.checkDirs(ctx, dirs)
	coverage := v.coverage(dirs)
	t := v.tally(summaries, coverage, dirs)
	r := v.report
	for _, f := range r.Files {
		t.corrupt += x.observe(verdict.Corrupt, fmt.Sprintf("%08x", f.headHash), f.Torn)
	}
	r.sum()
	manyGaps := t.gapCount >= 10 && t.gapCount >= r.Records/100
	r.LooksFiltered = v.Filtered || manyGaps && !slices.ContainsFunc(dirs, func(d *directory) bool { return d.handlersKnown })
	var accepted *verdict.Acceptance
	for _, d := range dirs {
		t.addEvicted(d.state.VerdictHistory, coverage, len(dirs) > 1)
		countsLost := d.lacksLineCounts && (d.state.Rebuilt || !d.hasJournal)
		if countsLost && coverage == coverOrderOnly && !v.Filtered {
			d.addUnproven("uncounted", "the journal that counted the records in %s is gone, and no file holds them all", d.path)
		}
		t.findings = slices.Concat(t.findings, d.findings, d.historyFindings(summaries))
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
			"%d records are not in the files, and the handlers are not recorded; if a filter left them out, use --filtered", t.removed)})
		r.LooksFiltered = true
		t.removed = 0
	}
	if t.unprovenRuns > 0 {
		text := fmt.Sprintf("the journal was rebuilt, so records missing at the end of %s from before cannot be detected",
			pluralize(t.unprovenRuns, "run"))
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
		r.Notes = append(r.Notes, fmt.Sprintf("a collector is running; %d open runs are checked up to their last commit", t.activeRuns))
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
	provesNothing := r.Records == 0 && (len(summaries) == 0 || r.TextLines > 0)
	if provesNothing && r.Verdict.Complete() && accepted == nil {
		r.Verdict = r.Verdict.With(verdict.Finding{Cause: verdict.Unproven, Count: 1, Detail: "the files hold no record"})
	}
	listAll := accepted == nil && !r.Verdict.Complete()
	for i, row := range r.Runs { // gaps are accepted as a total, so list each run's as long as the total counts
		for _, f := range t.gapFindings[row.Run] {
			if f.Count > 0 && (listAll || r.Verdict.Count(f.Cause) > 0) {
				r.Runs[i].Findings = append(r.Runs[i].Findings, f)
			}
		}
	}
	r.OK = r.Verdict.Without(verdict.Dropped).Complete()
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

	gapFindings map[string][]verdict.Finding // by run: what the files lack beyond what the journals explain
}

// tally adds a row for each run to the report, and returns the totals.
func (v *verifier) tally(summaries map[string]verdict.RunSummary, coverage coverage, dirs []*directory) (t tally) {
	for id, a := range summaries {
		if v.runs[id] == nil {
			app, worker, _ := strings.Cut(a.Name, "/")
			v.runFor(app, worker, id)
		}
	}
	t.gapFindings = map[string][]verdict.Finding{}
	o := Options{Partial: coverage == coverSuffix, Filtered: coverage == coverOrderOnly}
	for _, id := range slices.Sorted(maps.Keys(v.runs)) {
		run := v.runs[id]
		a, listed := summaries[id]
		run.committedSeq = a.LastSeq
		row := run.report(o, v.sources)
		holes := verdict.Finding{Cause: verdict.Lost, Count: row.Lost}
		if listed {
			var removed uint64
			a, removed = attributeMissing(a, &row, coverage, v.Partial)
			t.lost = addSat(t.lost, a.Lost)
			t.unseen = addSat(t.unseen, a.Unseen)
			t.removed = addSat(t.removed, removed)
			t.droppedReported = addSat(t.droppedReported, row.Dropped-a.Dropped)
			holes = verdict.Finding{Cause: verdict.Removed, Count: removed}
			if a.UnclosedCause != "" {
				a.Name = row.App + "/" + row.Worker // the subject may spell them differently
			}
			if a.UnclosedCause != "" && slices.ContainsFunc(dirs, func(d *directory) bool { return slices.Contains(d.orphanRuns, id) }) {
				a.Name += ": a process outlived its job; the next start after its exit settles this"
			}
			row.Findings = a.Findings()
		} else {
			t.unexplained = addSat(t.unexplained, row.Lost)
			t.droppedUnlisted = addSat(t.droppedUnlisted, row.Dropped)
		}
		if n := v.acceptance.observe(verdict.Corrupt, id, row.Duplicates+row.OutOfOrder); n > 0 {
			row.Findings = append(row.Findings, verdict.Finding{Cause: verdict.Corrupt, Count: n})
		}
		t.findings = append(t.findings, row.Findings...)
		if dropped := verdict.SubSat(row.Dropped, a.Dropped); holes.Count+dropped > 0 {
			t.gapFindings[id] = []verdict.Finding{holes, {Cause: verdict.Dropped, Count: dropped}}
		}
		if row.Lost > 0 {
			t.gapCount += run.gapCount
		}
		settled := func(d *directory) bool { return d.state.Runs[id].Settled.End }
		fromLinesOnly := listed && a.Name == "" && row.Count > 0
		own := row.App == layout.OwnApp && row.Worker == layout.CollectorWorker
		if fromLinesOnly && !own && !slices.ContainsFunc(dirs, settled) {
			t.unprovenRuns++
		}
		if a.Active {
			t.activeRuns++
		}
		empty := row.Count == 0 && row.Missing == 0 && len(row.Findings) == 0
		if !listed || !empty {
			v.report.Runs = append(v.report.Runs, row)
		}
	}
	return t
}

// addEvicted adds the counts of the runs that have left a journal's table, without counting their gaps twice.
func (t *tally) addEvicted(h verdict.History, coverage coverage, multipleDirs bool) {
	e := h.Evicted
	if multipleDirs && coverage == coverAll {
		e.NotSeenHere = min(e.NotSeenHere, t.unexplained)
	} else if multipleDirs {
		e.NotSeenHere = verdict.SubSat(e.NotSeenHere, h.HandedOverCount)
	}
	t.lost = addSat(t.lost, e.Lost)
	t.unseen = addSat(t.unseen, e.NotSeenHere)
	t.unexplained = verdict.SubSat(t.unexplained, e.Lost+e.NotSeenHere)
	t.droppedEvicted = addSat(t.droppedEvicted, verdict.SubSat(e.Dropped, e.DroppedButWritten))
	counts := verdict.Of(h.Findings()...)
	t.findings = append(t.findings,
		verdict.Finding{Cause: verdict.Lost, Count: counts.Count(verdict.Lost)},
		verdict.Finding{Cause: verdict.Dropped, Count: counts.Count(verdict.Dropped)},
		verdict.Finding{Cause: verdict.Unseen, Count: min(e.NotSeenHere, counts.Count(verdict.Unseen))})
}
