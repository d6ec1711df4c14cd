package text

import "cmp"

// CompareNames orders numbered names such as w2 before w10: of two names with the same first byte, the shorter is first.
func CompareNames(a, b string) int {
	sameInitial := a != "" && b != "" && a[0] == b[0]
	if sameInitial && len(a) != len(b) {
		return cmp.Compare(len(a), len(b))
	}
	return cmp.Compare(a, b)
}
