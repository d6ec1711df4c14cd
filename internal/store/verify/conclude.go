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

// conclude builds the report and its verdict from the lines that were read and the state of the directories.
func (v *verifier) conclude(ctx context.Context, dirs []*directory) {
	accounts := verdict.SummarizeRuns(sharesOf(dirs))
	x := &v.excuses
	x.dirs = dirs
	var removed shortfall
	for _, d := range dirs {
		d.excuses = x
		removed = removed.plus(d.checkFiles(v))
		d.checkBuffers(ctx, dirs)
	}
	reach := v.reach(dirs)
	t := v.tally(accounts, reach, dirs)
	r := v.report
	for _, f := range r.Files {
		t.corrupt += x.observe(verdict.Corrupt, fmt.Sprintf("%08x", f.head), f.Torn)
	}
	r.sum()
	manyGaps := t.gaps >= 10 && t.gaps >= r.Records/100
	r.Part = v.Filtered || manyGaps && !slices.ContainsFunc(dirs, func(d *directory) bool { return d.handlersKnown })
	var accepted *verdict.Acceptance
	for _, d := range dirs {
		t.addEvicted(d.state.History, reach, len(dirs) > 1)
		countsLost := d.uncounted && (d.state.Rebuilt || !d.journaled)
		if countsLost && reach == orderOnly && !v.Filtered {
			d.unproven("uncounted", "the journal that counted the records in %s is gone, and no file holds them all", d.path)
		}
		t.findings = slices.Concat(t.findings, d.findings, d.history(accounts))
		r.Notes, accepted = append(r.Notes, d.notes...), accepted.And(d.state.History.Accepted)
	}
	// The catalog also counts what gaps cannot show, and explains the gaps of runs that no journal lists.
	t.unexplained = verdict.SubSat(t.unexplained, verdict.SubSat(removed.all, t.removed))
	r.Lost = max(r.Lost, add(t.lost+t.unseen+max(t.removed, removed.all), t.unexplained))
	r.Missing = add(r.Lost, r.Dropped)
	t.removed = max(x.observe(verdict.Removed, "", t.removed), removed.unaccepted)
	unexplained := verdict.Finding{Cause: verdict.Lost, Count: x.observe(verdict.Lost, "", t.unexplained)}
	if reach == orderOnly { // gaps cannot be detected now, but may be once the collector has stopped
		x.carryOver(verdict.Removed, removed.all)
		x.carryOver(verdict.Lost, 0)
		x.carryOver(verdict.Dropped, 0)
	}
	if v.excerpt && !v.Partial {
		unexplained.Cause = verdict.Unseen
	}
	if t.removed > 0 && !slices.ContainsFunc(dirs, (*directory).explainsGaps) {
		t.findings = append(t.findings, verdict.Finding{Cause: verdict.Unproven, Count: 1, Detail: fmt.Sprintf(
			"%d records are not in the files, and the handlers are not recorded; if a filter left them out, use --filtered", t.removed)})
		r.Part, t.removed = true, 0
	}
	if t.unprovenRuns > 0 {
		text := fmt.Sprintf("the journal was rebuilt, so records missing at the end of %s from before cannot be detected", counted(t.unprovenRuns, "run"))
		if slices.ContainsFunc(dirs, func(d *directory) bool { return d.all }) {
			t.findings = append(t.findings, verdict.Finding{Cause: verdict.Unproven, Count: 1, Detail: text + "; name the log's files to check only those"})
		} else {
			r.Notes = append(r.Notes, text)
		}
	}
	if t.active > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf("a collector is running; %d open runs are checked up to their last commit", t.active))
	}
	slices.Sort(r.Notes)
	r.Notes = slices.Compact(r.Notes)
	r.Verdict = verdict.Of(append(t.findings, unexplained,
		verdict.Finding{Cause: verdict.Removed, Count: t.removed},
		verdict.Finding{Cause: verdict.Dropped, Count: x.observe(verdict.Dropped, "", add(t.droppedReported, verdict.SubSat(t.droppedUnlisted, t.droppedEvicted)))},
		verdict.Finding{Cause: verdict.Corrupt, Count: t.corrupt},
	)...)
	r.Verdict.Accepted = accepted
	partial := r.Verdict.Count(verdict.Unseen) > 0 || r.Verdict.Count(verdict.Unfinished) > 0
	alone := len(dirs) == 1 && dirs[0].state.Shared
	if partial && alone {
		r.Notes = append(r.Notes, "after a failover or handover, another collector has the rest of a run; verify their directories together")
	}
	// An empty file proves something only if a journal shows that all records were filtered out or have expired.
	provesNothing := r.Records == 0 && (len(accounts) == 0 || r.Text > 0)
	if provesNothing && r.Verdict.Complete() && accepted == nil {
		r.Verdict = r.Verdict.With(verdict.Finding{Cause: verdict.Unproven, Count: 1, Detail: "the files hold no record"})
	}
	listAll := accepted == nil && !r.Verdict.Complete()
	for i, row := range r.Runs { // holes are accepted as a total, so list each run's as long as the total counts
		for _, f := range t.holes[row.Run] {
			if f.Count > 0 && (listAll || r.Verdict.Count(f.Cause) > 0) {
				r.Runs[i].Findings = append(r.Runs[i].Findings, f)
			}
		}
	}
	r.OK = r.Verdict.Without(verdict.Dropped).Complete()
}

// reach returns what the sequence numbers of all files together can prove.
func (v *verifier) reach(dirs []*directory) reach {
	if v.Filtered {
		return orderOnly
	}
	reach, logs, running := everything, 0, false
	for _, d := range dirs {
		reach, running = max(reach, d.reach), running || d.running
		for _, l := range d.logs {
			if l.Handler.JSON {
				logs++
			}
		}
	}
	// Several logs expire and are read at different times, and merged spans no longer interleave correctly.
	mayNotAlign := reach > everything || running || v.shrunk
	if logs > 1 && mayNotAlign {
		return orderOnly
	}
	if v.Partial {
		return max(reach, noBeginnings)
	}
	return reach
}

// A tally is what is missing of all runs, by cause.
type tally struct {
	findings []verdict.Finding // counted by the journals, and not settled
	corrupt  uint64            // torn lines that are not accepted

	lost, unseen, removed        uint64 // settled or not
	droppedReported              uint64 // reported by records in the files, beyond what the journals count
	unexplained, droppedUnlisted uint64 // of runs that no journal lists
	droppedEvicted               uint64
	gaps                         uint64 // number of gaps in the runs that have lost records
	unprovenRuns                 uint64 // runs that a rebuilt journal took from their lines alone
	active                       int

	holes map[string][]verdict.Finding // by run: what the files lack beyond what the journals explain
}

// tally adds a row for each run to the report, and returns the totals.
func (v *verifier) tally(accounts map[string]verdict.RunSummary, reach reach, dirs []*directory) (t tally) {
	for id, a := range accounts {
		if v.runs[id] == nil {
			app, worker, _ := strings.Cut(a.Name, "/")
			v.run(app, worker, id)
		}
	}
	t.holes = map[string][]verdict.Finding{}
	o := Options{Partial: reach == noBeginnings, Filtered: reach == orderOnly}
	for _, id := range slices.Sorted(maps.Keys(v.runs)) {
		run := v.runs[id]
		a, listed := accounts[id]
		run.committed = a.Last
		row := run.report(o, v.sources)
		holes := verdict.Finding{Cause: verdict.Lost, Count: row.Lost}
		if listed {
			var removed uint64
			a, removed = explain(a, &row, reach, v.Partial)
			t.lost, t.unseen, t.removed = add(t.lost, a.Lost), add(t.unseen, a.Unseen), add(t.removed, removed)
			t.droppedReported, holes = add(t.droppedReported, row.Dropped-a.Dropped), verdict.Finding{Cause: verdict.Removed, Count: removed}
			if a.OpenCause != "" {
				a.Name = row.App + "/" + row.Worker // the subject may spell them differently
			}
			if a.OpenCause != "" && slices.ContainsFunc(dirs, func(d *directory) bool { return slices.Contains(d.outlived, id) }) {
				a.Name += ": a process outlived its job; the next start after its exit settles this"
			}
			row.Findings = a.Findings()
		} else {
			t.unexplained, t.droppedUnlisted = add(t.unexplained, row.Lost), add(t.droppedUnlisted, row.Dropped)
		}
		if n := v.excuses.observe(verdict.Corrupt, id, row.Duplicates+row.Disorder); n > 0 {
			row.Findings = append(row.Findings, verdict.Finding{Cause: verdict.Corrupt, Count: n})
		}
		t.findings = append(t.findings, row.Findings...)
		if dropped := verdict.SubSat(row.Dropped, a.Dropped); holes.Count+dropped > 0 {
			t.holes[id] = []verdict.Finding{holes, {Cause: verdict.Dropped, Count: dropped}}
		}
		if row.Lost > 0 {
			t.gaps += run.gaps
		}
		settled := func(d *directory) bool { return d.state.Runs[id].Settled.End }
		fromLinesOnly := listed && a.Name == "" && row.Count > 0
		own := row.App == layout.OwnApp && row.Worker == layout.OwnWorker
		if fromLinesOnly && !own && !slices.ContainsFunc(dirs, settled) {
			t.unprovenRuns++
		}
		if a.Active {
			t.active++
		}
		empty := row.Count == 0 && row.Missing == 0 && len(row.Findings) == 0
		if !listed || !empty {
			v.report.Runs = append(v.report.Runs, row)
		}
	}
	return t
}

// addEvicted adds the counts of the runs that have left a journal's table, without counting their gaps twice.
func (t *tally) addEvicted(h verdict.History, reach reach, several bool) {
	e := h.Evicted
	if several && reach == everything {
		e.Unseen = min(e.Unseen, t.unexplained)
	} else if several {
		e.Unseen = verdict.SubSat(e.Unseen, h.HandedOver)
	}
	t.lost, t.unseen, t.unexplained = add(t.lost, e.Lost), add(t.unseen, e.Unseen), verdict.SubSat(t.unexplained, e.Lost+e.Unseen)
	t.droppedEvicted = add(t.droppedEvicted, verdict.SubSat(e.Dropped, e.Excess))
	counts := verdict.Of(h.Findings()...)
	t.findings = append(t.findings,
		verdict.Finding{Cause: verdict.Lost, Count: counts.Count(verdict.Lost)},
		verdict.Finding{Cause: verdict.Dropped, Count: counts.Count(verdict.Dropped)},
		verdict.Finding{Cause: verdict.Unseen, Count: min(e.Unseen, counts.Count(verdict.Unseen))})
}
