package settings

import (
	"iter"
	"strings"
)

// Nearest returns the candidate that name is most likely a misspelling of, or "" if none is close. It prefers one or two
// typos (BUFER), then an extra word (BUFFER_SIZE for BUFFER), then a difference in up to a quarter of the letters. Ties go
// to the first candidate in alphabetical order.
func Nearest(name string, candidates iter.Seq[string]) string {
	const typing = 2
	name = strings.TrimPrefix(name, Prefix)
	best, least := "", max(typing, len(name)/4)+1
	for c := range candidates {
		bare := strings.TrimPrefix(c, Prefix)
		d := distance(name, bare)
		if strings.HasPrefix(name, bare+"_") {
			d = min(d, typing)
		}
		winsTie := d == least && best != "" && c < best
		if d < least || winsTie {
			best, least = c, d
		}
	}
	return best
}

// distance returns the Levenshtein distance: the number of insertions, deletions and substitutions that turn a into b.
func distance(a, b string) int {
	row := make([]int, len(b)+1) // distances from the current prefix of a to each prefix of b
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		corner := row[0]
		row[0]++
		for j := range len(b) {
			change := corner
			if a[i] != b[j] {
				change++
			}
			corner = row[j+1]
			row[j+1] = min(change, corner+1, row[j]+1)
		}
	}
	return row[len(b)]
}
