package status

import (
	"slices"

	"github.com/logbraid/logbraid/pkg/collector"
)

// maxLeadingFailures is how many dead workers may precede the live ones, so that a crash loop cannot hide those.
const maxLeadingFailures = 10

// LivingFirst returns the indexes of runs in the order for a list that may be truncated: the newest few of the recent
// failures, the active runs, then the rest. Runs that [collector.RunStats.Compare] finds equal keep their order.
func LivingFirst(runs []collector.RunStats) []int {
	sorted := make([]int, len(runs))
	for i := range sorted {
		sorted[i] = i
	}
	slices.SortStableFunc(sorted, func(a, b int) int { return runs[a].Compare(runs[b]) })
	var first, rest []int
	inactive := 0
	for _, i := range sorted {
		if !runs[i].Active {
			inactive++
		}
		if runs[i].Active || inactive <= maxLeadingFailures {
			first = append(first, i)
		} else {
			rest = append(rest, i)
		}
	}
	return append(first, rest...)
}
