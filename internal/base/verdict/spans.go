package verdict

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

// Spans are ascending ranges of a run's seqs, such as "1-94 201-350". They are text so that a struct with them can be compared.
type Spans string

// maxSpans bounds what the journal repeats with each commit of a run. Older spans are still in the run's counts.
const maxSpans = 16

// With returns the spans and one that follows them.
func (s Spans) With(first, last uint64) Spans {
	all := append(strings.Fields(string(s)), fmt.Sprintf("%d-%d", first, last))
	return Spans(strings.Join(all[max(0, len(all)-maxSpans):], " "))
}

// skippedByAll counts the seqs up to last that each of the logs has skipped or not reached. Counts alone cannot show them
// where logs overlap: a record that two have would make up for one that none has.
func skippedByAll(shares []Share, last uint64) (n uint64) {
	if !slices.ContainsFunc(shares, func(s Share) bool { return s.Skipped != "" }) {
		return 0
	}
	type edge struct {
		after uint64 // the seq behind which the number of logs that lack the records changes
		by    int
	}
	edges := []edge{{after: math.MaxUint64}}
	for _, s := range shares {
		for span := range strings.FieldsSeq(string(s.Skipped)) {
			var from, to uint64
			if _, err := fmt.Sscanf(span, "%d-%d", &from, &to); err == nil && from > 0 {
				edges = append(edges, edge{from - 1, 1}, edge{to, -1})
			}
		}
		edges = append(edges, edge{s.Last, 1})
	}
	slices.SortFunc(edges, func(a, b edge) int { return cmp.Compare(a.after, b.after) })
	lacking := 0
	for i, e := range edges[:len(edges)-1] {
		lacking += e.by
		if lacking >= len(shares) {
			n += less(min(edges[i+1].after, last), e.after)
		}
	}
	return n
}
