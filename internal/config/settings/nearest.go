package settings

import (
	"iter"
	"strings"
)

// Nearest is the candidate that name was most likely meant to be; empty when
// none is near. A typing error or two come first (BUFER), then a word too many
// (BUFFER_SIZE for BUFFER), then what differs in up to a quarter of the letters.
// Of several equally near ones it is the first in alphabetical order.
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
		if d < least || d == least && best != "" && c < best {
			best, least = c, d
		}
	}
	return best
}

// distance is how many insertions, deletions and substitutions turn a into b.
func distance(a, b string) int {
	row := make([]int, len(b)+1) // of a's beginning to each beginning of b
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
