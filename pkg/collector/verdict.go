package collector

import "github.com/logbraid/logbraid/internal/admin/verdict"

// A Verdict says whether a log holds every record. Its State is "complete", "incomplete" or "unknown"; Missing counts
// the records that are known to be missing; Findings gives the causes. It has the methods Complete() bool,
// String() string and ExitCode() int.
type Verdict = verdict.Verdict

// A Finding is one reason why a log is not, or may not be, complete: a Cause such as "lost" or "vanished", a Count,
// and a Detail. docs/reliability.md lists the causes.
type Finding = verdict.Finding

// findings are those of the records counted since an earlier moment.
func (t Totals) findings(before Totals) []Finding {
	return []Finding{
		{Cause: verdict.Lost, Count: less(t.Lost, before.Lost)},
		{Cause: verdict.Dropped, Count: less(less(t.Dropped, t.Excess), less(before.Dropped, before.Excess))},
		{Cause: verdict.Unseen, Count: less(t.Unseen, before.Unseen)},
	}
}

// less is a - b, and at least 0.
func less(a, b uint64) uint64 { return a - min(a, b) }

// streamGap notes that messages may have left the stream unread. Any goroutine may call it.
func (w *writer) streamGap(missed uint64, reason string) { w.gapped.Store(true) }
