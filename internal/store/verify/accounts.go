package verify

import (
	"cmp"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/admin/verdict"
	"github.com/logbraid/logbraid/internal/store/journal"
)

// An account is what the journals of all directories say about one run.
type account struct {
	name                        string // for people
	last, dropped, lost, unseen uint64
	open                        verdict.Cause // why its last records may be missing; "" if they are not
	active                      bool          // a running collector is receiving it
}

// A share is one directory's part of a run.
type share struct {
	journal.Run
	dir *directory
}

func accountsOf(dirs []*directory) map[string]account {
	shares := map[string][]share{}
	for _, d := range dirs {
		for id, r := range d.state.Runs {
			shares[id] = append(shares[id], share{r, d})
		}
	}
	accounts := make(map[string]account, len(shares))
	for id, all := range shares {
		accounts[id] = join(all)
	}
	return accounts
}

// join settles the shares of a run against each other: what one directory has not seen, another may have.
func join(all []share) account {
	slices.SortFunc(all, func(a, b share) int {
		return cmp.Or(cmp.Compare(a.Unseen, b.Unseen), cmp.Compare(b.Last, a.Last), cmp.Compare(a.Lost, b.Lost))
	})
	var a account
	var ended, vanished, shared bool
	var seen, lost uint64 // by all together
	for _, s := range all {
		// Copies of a log, and logs that follow each other, have each run from some seq on.
		if s.Last > a.last {
			a.unseen, a.lost, a.last = a.unseen+less(s.Unseen, a.last), a.lost+s.Lost, s.Last
		}
		a.name, a.dropped = cmp.Or(a.name, s.Subject), max(a.dropped, less(s.Dropped, s.Excess))
		seen, lost = seen+less(s.Last+s.Excess, s.Dropped+s.Unseen), lost+s.Lost
		ended, vanished, shared = ended || s.Ended, vanished || s.Vanished, shared || s.dir.state.Shared
		a.active = a.active || s.dir.running && !s.Vanished && !s.Silent && (s.Alive || s.Seen >= s.dir.since)
	}
	if shared && len(all) > 1 { // collectors that share the workers take turns
		a.lost, a.unseen = lost, less(a.last, a.dropped+seen)
	}
	switch {
	case ended || a.name == "": // a rebuilt journal does not know which runs have ended
		a.active = false
	case a.active:
	case vanished:
		a.open = verdict.Vanished
	default:
		a.open = verdict.Unfinished
	}
	return a
}

// identity is the app and the worker, as the run's subject has them.
func (a account) identity() (app, worker string) {
	tokens := strings.Split("."+a.name, ".")
	return tokens[len(tokens)-2], tokens[len(tokens)-1]
}

// explain divides what the files lack of a run into its causes, and completes the run's row.
func (a account) explain(r *Run, reach reach, partial bool) (lost, unseen, removed uint64) {
	if reach == everything { // the files show all that is missing, and may have what one journal lacks
		a.dropped = min(a.dropped, r.Missing)
		a.lost = min(a.lost, r.Missing-max(r.Dropped, a.dropped))
		a.unseen = min(a.unseen, r.Missing-max(r.Dropped, a.dropped)-a.lost)
	}
	r.Dropped = max(r.Dropped, a.dropped)
	if partial {
		a.unseen = min(a.unseen, less(r.Missing, r.Dropped+a.lost))
	}
	removed = less(r.Missing, r.Dropped+a.lost+a.unseen)
	r.Lost = a.lost + a.unseen + removed
	r.Missing, r.LostAtEnd = add(r.Dropped, r.Lost), min(r.LostAtEnd, r.Lost)
	return a.lost, a.unseen, removed
}

// history is what the directory's journal knows beyond its table of runs and its catalog.
func (d *directory) history(accounts map[string]account) []verdict.Finding {
	h := d.state.History
	h.Evicted = verdict.Evicted{Unfinished: h.Evicted.Unfinished} // their counts are settled against the files
	h.Rejections = slices.DeleteFunc(slices.Clone(h.Rejections), func(r verdict.Rejection) bool {
		return accounts[r.Run].last >= r.Last && d.state.Runs[r.Run].Last < r.Last // another directory took them
	})
	// The catalog shows what damage is left: files may have been restored, or have aged out since.
	findings := verdict.Of(h.Findings()...).Without(verdict.Damaged).Findings
	var owed uint64
	for id, last := range d.state.RolledBack {
		owed += less(last, accounts[id].last)
	}
	return append(findings, verdict.Finding{Cause: verdict.Removed, Count: owed, Detail: "rolled back after a power failure, and not resent"})
}

// less is a - b, and at least 0.
func less(a, b uint64) uint64 { return a - min(a, b) }
