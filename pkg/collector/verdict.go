package collector

import (
	"cmp"

	"github.com/logbraid/logbraid/internal/admin/verdict"
)

// A Verdict says whether a log holds every record. Its State is "complete", "incomplete" or "unknown"; Missing counts
// the records that are known to be missing; Findings gives the causes. It has the methods Complete() bool,
// String() string and ExitCode() int.
type Verdict = verdict.Verdict

// A Finding is one reason why a log is not, or may not be, complete: a Cause such as "lost" or "vanished", a Count,
// and a Detail. docs/reliability.md lists the causes.
type Finding = verdict.Finding

var rebuiltFinding = Finding{Cause: verdict.Unproven, Count: 1, Detail: "the journal was rebuilt, so only collector verify can check the records from before"}

// verdictOf judges what has been added to the counts and the history since an earlier moment.
func verdictOf(now, before Totals, h, old verdict.History) Verdict {
	findings := []Finding{
		{Cause: verdict.Lost, Count: less(now.Lost, before.Lost)},
		{Cause: verdict.Dropped, Count: less(less(now.Dropped, now.Excess), less(before.Dropped, before.Excess))},
		{Cause: verdict.Unseen, Count: less(less(now.Unseen, h.HandedOver), less(before.Unseen, old.HandedOver))},
		{Cause: verdict.Unfinished, Count: less(h.Evicted.Unfinished, old.Evicted.Unfinished)},
	}
	for _, r := range h.Rejections {
		if i := rejectionOf(&old, r.Run); i >= 0 {
			r.Records = less(r.Records, old.Rejections[i].Records)
		}
		findings = append(findings, Finding{Cause: verdict.Rejected, Count: r.Records, Detail: r.Reason})
	}
	earlier := verdict.Of(old.Incidents...)
	for _, f := range h.Incidents {
		f.Count = less(f.Count, earlier.Count(f.Cause))
		findings = append(findings, f)
	}
	return verdict.Of(findings...)
}

// less is a - b, and at least 0.
func less(a, b uint64) uint64 { return a - min(a, b) }

// openRuns sums up the runs that have not closed.
type openRuns struct {
	active     int
	all, heard [2]Finding // vanished and unfinished; heard: of the runs that have spoken since the start
}

func (o *openRuns) add(r *run) {
	i, cause, contact := 0, verdict.Vanished, r.contact.Load()
	if !r.done.vanished {
		if contact == present {
			o.active++
			return
		}
		i, cause = 1, verdict.Unfinished
	}
	name := r.id.App + "/" + r.id.Worker
	count := func(f *Finding) {
		*f = Finding{Cause: cause, Count: f.Count + 1, Detail: min(cmp.Or(f.Detail, name), name)} // the same example each time
	}
	if count(&o.all[i]); contact != unheard {
		count(&o.heard[i])
	}
}
