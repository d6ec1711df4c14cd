package aggregate

import (
	"fmt"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/filter"
)

// maxOptionalFillRows is the maximum number of rows that Spec.FillIfFew adds.
const maxOptionalFillRows = 1000

// intervalKeyIndex returns the index of the first key whose values are intervals, or -1 if there is none.
func (q *Query) intervalKeyIndex() int {
	if q.interval > 0 {
		return 0
	}
	return slices.IndexFunc(q.terms[:q.numKeys], func(t term) bool { return t.bucket != nil })
}

// fillGaps adds an empty group for each interval that some combination of the other keys lacks.
func (g *groups) fillGaps(f filter.Filter) (notes []string, err error) {
	column := g.intervalKeyIndex()
	if column < 0 || !g.fill && !g.fillIfFew {
		return nil, nil
	}
	var present []string
	others := map[[2]string]bool{} // the parts of a key before and after the interval
	for key := range g.byKey {
		cells := strings.SplitAfter(key, "\t")
		if interval := strings.TrimSuffix(cells[column], "\t"); interval != null {
			present = append(present, interval)
			others[[2]string{strings.Join(cells[:column], ""), "\t" + strings.Join(cells[column+1:], "")}] = true
		}
	}
	remaining := g.maxGroups - len(g.byKey)
	if !g.fill {
		remaining, f = min(remaining, maxOptionalFillRows), filter.Filter{}
	} else if g.numKeys == 1 {
		others[[2]string{"", "\t\n"}] = true // fill even if there are no records
	}
	if len(others) == 0 {
		return nil, nil
	}
	intervals := g.timeKeys(present, f.Since, f.Until)
	if g.interval == 0 {
		intervals = g.terms[column].bucket.keysBetween(present)
	}
	var missing []string
	for interval := range intervals {
		for around := range others {
			if key := around[0] + string(interval) + around[1]; g.byKey[key] == nil {
				missing = append(missing, key)
			}
		}
		if len(missing) > remaining && g.fill {
			return nil, fmt.Errorf("%w: --fill makes more than %s groups; choose wider intervals, or %s",
				ErrTooLarge, text.FormatCount(uint64(g.maxGroups)), g.limitAdvice)
		} else if len(missing) > remaining {
			return []string{"intervals without records are not shown, as there are many; --fill shows them"}, nil
		}
	}
	for _, key := range missing {
		g.ensureGroup([]byte(key))
	}
	return nil, nil
}

// timeKeys yields the keys of all intervals from the earliest present to the latest, extended to since and until unless they
// are zero.
func (q *Query) timeKeys(present []string, since, until time.Time) iter.Seq[[]byte] {
	var bounds []time.Time
	if len(present) > 0 {
		from, _ := time.Parse(`"`+time.RFC3339+`"`, slices.Min(present)) // appendTimeKey wrote them
		to, _ := time.Parse(`"`+time.RFC3339+`"`, slices.Max(present))
		const truncation = time.Millisecond - 1 // keys are truncated to milliseconds
		bounds = append(bounds, from.Add(truncation), to.Add(truncation))
	}
	if !since.IsZero() {
		bounds = append(bounds, since)
	}
	if !until.IsZero() {
		bounds = append(bounds, until.Add(-1))
	}
	return func(yield func([]byte) bool) {
		if len(bounds) == 0 {
			return
		}
		t, last := q.intervalStart(slices.MinFunc(bounds, time.Time.Compare)), slices.MaxFunc(bounds, time.Time.Compare)
		for !t.After(last) && yield(q.appendTimeKey(nil, t)) {
			t = q.intervalEnd(t)
		}
	}
}

// keysBetween yields the keys of all intervals from the lowest to the highest.
func (b *bucketer) keysBetween(present []string) iter.Seq[[]byte] {
	first, last := math.Inf(1), math.Inf(-1)
	for _, key := range present {
		edge, _ := strconv.ParseFloat(key, 64) // appendKey wrote it
		first, last = min(first, b.index(edge)), max(last, b.index(edge))
	}
	return func(yield func([]byte) bool) {
		for n := first; n <= last && n+1 > n && yield(b.appendKey(nil, n)); { // beyond 2^53, n++ no longer changes a float
			n++
		}
	}
}
