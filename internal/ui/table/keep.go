package table

import (
	"slices"

	"github.com/logbraid/logbraid/internal/ui/textwidth"
)

// KeepFitting keeps those of the wanted columns that fit into a width, and removes all others. wanted has their indexes, the
// most important first, which stays in any case. A width of 0 has room for all. It returns the names of the wanted columns that
// did not fit. A last column of text needs only MinLastWidth, since WriteText truncates it.
func (t *Table) KeepFitting(wanted []int, width int) (omitted []string) {
	fits, free := map[int]bool{}, width+2
	for n, i := range wanted {
		needed := 0
		if width > 0 {
			cells, numbers := t.column(i)
			needed = align(cells, false)
			if i == slices.Max(wanted) && !numbers {
				needed = min(needed, max(t.MinLastWidth, textwidth.Of(t.Columns[i])))
			}
		}
		fits[i] = width == 0 || n == 0 || needed+2 <= free
		if fits[i] {
			free -= needed + 2
		}
	}
	for _, i := range slices.Sorted(slices.Values(wanted)) {
		if !fits[i] {
			omitted = append(omitted, t.Columns[i])
		}
	}
	t.NumKeyColumns = len(keepAt(slices.Clone(t.Columns[:t.NumKeyColumns]), fits))
	t.Columns = keepAt(t.Columns, fits)
	for n, row := range t.Rows {
		t.Rows[n] = keepAt(row, fits)
	}
	t.OptionalColumns = []string{} // none, but truncate the last
	return omitted
}

// keepAt removes the elements whose index is not in the set.
func keepAt[T any](values []T, set map[int]bool) []T {
	kept := values[:0]
	for i, v := range values {
		if set[i] {
			kept = append(kept, v)
		}
	}
	return kept
}
