package verdict

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

// Spans are ascending ranges of a run's seqs, such as "1-94 201-350". The type is a string so that structs containing it are
// comparable.
type Spans string

// maxSpans limits the size of Spans, which the journal rewrites with each commit of a run. Older spans remain in the run's
// counts.
const maxSpans = 16

// With returns s with the range first-last appended, keeping the latest maxSpans ranges.
func (s Spans) With(first, last uint64) Spans {
	all := append(strings.Fields(string(s)), fmt.Sprintf("%d-%d", first, last))
	return Spans(strings.Join(all[max(0, len(all)-maxSpans):], " "))
}

// skippedByAll counts the seqs up to last that every log has either skipped or not reached. Counts alone cannot reveal them
// when logs overlap: a record in two logs would cancel out a record in none.
func skippedByAll(shares []Share, last uint64) (n uint64) {
	if !slices.ContainsFunc(shares, func(s Share) bool { return s.Skipped != "" }) {
		return 0
	}
	type edge struct {
		after uint64 // the number of logs that lack the records changes after this seq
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
			n += SubSat(min(edges[i+1].after, last), e.after)
		}
	}
	return n
}
