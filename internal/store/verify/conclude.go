package verify

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/logbraid/logbraid/internal/admin/verdict"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// conclude turns what was read, and what the directories know, into the report and its verdict.
func (v *verifier) conclude(ctx context.Context, dirs []*directory) {
	accounts := accountsOf(dirs)
	var removed uint64
	for _, d := range dirs {
		removed += d.checkFiles(v)
		d.checkBuffers(ctx, accounts)
	}
	reach := v.reach(dirs)
	t := v.tally(accounts, reach)
	r := v.report
	r.sum()
	r.Part = v.Filtered || t.gaps >= 10 && t.gaps >= r.Records/100 && !slices.ContainsFunc(dirs, func(d *directory) bool { return d.noted })
	for _, d := range dirs {
		t.addEvicted(d.state.History, reach, len(dirs) > 1)
		if d.uncounted && reach == orderOnly && !v.Filtered && (d.state.Rebuilt || !d.journaled) {
			d.unproven("the journal that counted the records in %s is gone, and no file holds them all", d.path)
		}
		t.findings = slices.Concat(t.findings, d.findings, d.history(accounts))
		r.Notes = append(r.Notes, d.notes...)
	}
	// The catalog also counts what gaps cannot show, and explains the gaps of runs that no journal lists.
	t.unexplained = less(t.unexplained, less(removed, t.removed))
	t.removed = max(t.removed, removed)
	r.Lost = max(r.Lost, add(t.lost+t.unseen+t.removed, t.unexplained))
	r.Missing = add(r.Lost, r.Dropped)
	if v.excerpt && !v.Partial {
		t.unseen, t.unexplained = add(t.unseen, t.unexplained), 0
	}
	if t.removed > 0 && !slices.ContainsFunc(dirs, (*directory).explainsGaps) {
		t.findings = append(t.findings, verdict.Finding{Cause: verdict.Unproven, Count: 1, Detail: fmt.Sprintf(
			"%d records are not in the files, and the handlers are not recorded; if a filter left them out, use --filtered", t.removed)})
		r.Part, t.removed = true, 0
	}
	if t.unvouched > 0 {
		text := fmt.Sprintf("the journal was rebuilt, so records missing at the end of %s from before cannot be detected", counted(t.unvouched, "run"))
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
	r.Verdict = verdict.Of(append(t.findings,
		verdict.Finding{Cause: verdict.Lost, Count: add(t.lost, t.unexplained)},
		verdict.Finding{Cause: verdict.Removed, Count: t.removed},
		verdict.Finding{Cause: verdict.Unseen, Count: t.unseen},
		verdict.Finding{Cause: verdict.Dropped, Count: add(t.dropped, max(t.droppedUnlisted, t.droppedEvicted))},
		verdict.Finding{Cause: verdict.Corrupt, Count: r.Torn + r.Duplicates + r.Disorder},
	)...)
	// An empty file proves something only where a journal says that all records were filtered out or have expired.
	if r.Records == 0 && r.Verdict.Complete() && (len(accounts) == 0 || r.Text > 0) {
		r.Verdict = r.Verdict.With(verdict.Finding{Cause: verdict.Unproven, Count: 1, Detail: "the files hold no record"})
	}
	r.OK = r.Verdict.Without(verdict.Dropped).Complete()
}

// reach is what the sequence numbers of all files together can show.
func (v *verifier) reach(dirs []*directory) reach {
	if v.Filtered {
		return orderOnly
	}
	reach, logs, running := everything, 0, false
	for _, d := range dirs {
		reach, running = max(reach, d.reach), running || d.running
		for _, l := range d.logs {
			if l.Output.JSON {
				logs++
			}
		}
	}
	// Several logs expire, and are read, at different times; and spans that were joined no longer fit into each other.
	if logs > 1 && (reach > everything || running || v.shrunk) {
		return orderOnly
	}
	if v.Partial {
		return max(reach, noBeginnings)
	}
	return reach
}

// A tally is what is missing of all runs, by cause.
type tally struct {
	lost, unseen, removed, dropped uint64
	unexplained, droppedUnlisted   uint64 // of runs that no journal lists
	droppedEvicted                 uint64
	gaps                           uint64 // places in runs that have lost records
	unvouched                      uint64 // runs that a rebuilt journal knows from their lines alone
	active                         int
	findings                       []verdict.Finding
}

// tally makes the report's rows.
func (v *verifier) tally(accounts map[string]account, reach reach) (t tally) {
	for id, a := range accounts {
		if v.runs[id] == nil {
			app, worker := a.identity()
			v.run(app, worker, id)
		}
	}
	o := Options{Partial: reach == noBeginnings, Filtered: reach == orderOnly}
	for _, id := range slices.Sorted(maps.Keys(v.runs)) {
		run := v.runs[id]
		a, listed := accounts[id]
		run.committed = a.last
		row := run.report(o, v.sources)
		if listed {
			lost, unseen, removed := a.explain(&row, reach, v.Partial)
			t.lost, t.unseen, t.removed, t.dropped = add(t.lost, lost), add(t.unseen, unseen), add(t.removed, removed), add(t.dropped, row.Dropped)
		} else {
			t.unexplained, t.droppedUnlisted = add(t.unexplained, row.Lost), add(t.droppedUnlisted, row.Dropped)
		}
		if row.Lost > 0 {
			t.gaps += run.gaps
		}
		if listed && a.name == "" && row.Count > 0 && (row.App != layout.OwnApp || row.Worker != layout.OwnWorker) {
			t.unvouched++
		}
		if a.active {
			t.active++
		}
		if a.open != "" {
			t.findings = append(t.findings, verdict.Finding{Cause: a.open, Count: 1, Detail: row.App + "/" + row.Worker})
		}
		if !listed || row.Count > 0 || row.Missing > 0 {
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
		e.Unseen = less(e.Unseen, h.HandedOver)
	}
	t.lost, t.unseen, t.unexplained = add(t.lost, e.Lost), add(t.unseen, e.Unseen), less(t.unexplained, e.Lost+e.Unseen)
	t.droppedEvicted = add(t.droppedEvicted, less(e.Dropped, e.Excess))
}
