package verdict

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A cause that recurs has several dates, so that each part of its count expires with its own records. Beyond a limit, a part
// takes the next later date: it may then expire late, but never early.
//
// The rejected records of one run expire with the newest of them. So do the records that power cuts have rolled back.
const (
	maxDatesPerCause = 128
	maxDatesPerRun   = 16 // the journal repeats them with each commit of the run
)

// leastNeededDate returns the index of the inner one of n ascending times whose neighbours are closest.
func leastNeededDate(n int, timeAt func(int) int64) int {
	best := 1
	for i := 2; i < n-1; i++ {
		if timeAt(i+1)-timeAt(i-1) < timeAt(best+1)-timeAt(best-1) {
			best = i
		}
	}
	return best
}

// dates returns a copy of the dated parts of a cause's count, oldest first.
func (h History) dates(cause Cause) []DatedCount {
	newest, ok := h.FoundAt[cause]
	if !ok {
		return nil
	}
	for _, d := range h.FoundEarlier[cause] {
		newest.Count = SubSat(newest.Count, d.Count)
	}
	return append(slices.Clone(h.FoundEarlier[cause]), newest)
}

// withDates is the inverse of dates.
func (h History) withDates(cause Cause, dates []DatedCount) History {
	found, earlier := map[Cause]DatedCount{}, map[Cause][]DatedCount{}
	maps.Copy(found, h.FoundAt)
	maps.Copy(earlier, h.FoundEarlier)
	delete(found, cause)
	delete(earlier, cause)
	var sum DatedCount
	for _, d := range dates {
		sum = DatedCount{Count: addSat(sum.Count, d.Count), Time: d.Time}
	}
	if len(dates) > 0 {
		found[cause] = sum
	}
	if len(dates) > 1 {
		earlier[cause] = dates[:len(dates)-1]
	}
	h.FoundAt, h.FoundEarlier = found, earlier
	return h
}

// WithDate returns a copy of h in which a part of a cause's count that had no date has one. A zero count or time changes nothing.
func (h History) WithDate(cause Cause, part DatedCount) History {
	if part.Count == 0 || part.Time == 0 {
		return h
	}
	dates := h.dates(cause)
	i, exists := slices.BinarySearchFunc(dates, part, func(a, b DatedCount) int { return cmp.Compare(a.Time, b.Time) })
	if exists {
		dates[i].Count = addSat(dates[i].Count, part.Count)
	} else {
		dates = slices.Insert(dates, i, part)
	}
	if len(dates) > maxDatesPerCause {
		i := leastNeededDate(len(dates), func(i int) int64 { return dates[i].Time })
		dates[i+1].Count = addSat(dates[i+1].Count, dates[i].Count)
		dates = slices.Delete(dates, i, i+1)
	}
	return h.withDates(cause, dates)
}

// WithoutDates returns a copy of h in which a cause has no dates.
func (h History) WithoutDates(cause Cause) History { return h.withDates(cause, nil) }

// WithExpired returns a copy of h in which the parts of a cause that are dated up to cutoff are settled, and their count.
func (h History) WithExpired(cause Cause, cutoff int64) (_ History, expired uint64) {
	dates := h.dates(cause)
	for len(dates) > 0 && dates[0].Time <= cutoff {
		expired = addSat(expired, dates[0].Count)
		dates = dates[1:]
	}
	if expired == 0 {
		return h, 0
	}
	h.Settled = Of(h.Settled...).With(Finding{Cause: cause, Count: min(expired, h.UnsettledTotals().Count(cause))}).Findings
	return h.withDates(cause, dates), expired
}

// DatedLosses holds a run's counts at earlier times, oldest first, as "time:lost:dropped:unseen" separated by spaces. The type is a
// string so that structs containing it are comparable.
type DatedLosses string

const datedLossFormat = "%d:%d:%d:%d"

func parseDatedLoss(item string) (at int64, counts Settled) {
	_, _ = fmt.Sscanf(item, datedLossFormat, &at, &counts.Lost, &counts.Dropped, &counts.Unseen) // zeros settle nothing
	return at, counts
}

// With returns l with the counts that the run had at a time.
func (l DatedLosses) With(at int64, counts Settled) DatedLosses {
	items := append(strings.Fields(string(l)), fmt.Sprintf(datedLossFormat, at, counts.Lost, counts.Dropped, counts.Unseen))
	if len(items) > maxDatesPerRun {
		times := make([]int64, len(items))
		for i, item := range items {
			times[i], _ = parseDatedLoss(item)
		}
		i := leastNeededDate(len(times), func(i int) int64 { return times[i] })
		items = slices.Delete(items, i, i+1)
	}
	return DatedLosses(strings.Join(items, " "))
}

// Expire raises settled to the counts that are dated up to cutoff. It returns the later ones, and the result.
func (l DatedLosses) Expire(settled Settled, cutoff int64) (DatedLosses, Settled) {
	for l != "" {
		item, rest, _ := strings.Cut(string(l), " ")
		at, counts := parseDatedLoss(item)
		if at > cutoff {
			break
		}
		settled.Lost = max(settled.Lost, counts.Lost)
		settled.Dropped = max(settled.Dropped, counts.Dropped)
		settled.Unseen = max(settled.Unseen, counts.Unseen)
		l = DatedLosses(rest)
	}
	return l, settled
}
