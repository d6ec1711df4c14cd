package parse

import "github.com/logbraid/logbraid/internal/format/jsonline"

// parseUint reads up to nine digits.
func parseUint(v []byte) (int, bool) {
	if len(v) == 0 || len(v) > 9 || countLeadingDigits(v) != len(v) {
		return 0, false
	}
	n := 0
	for _, c := range v {
		n = n*10 + int(c-'0')
	}
	return n, true
}

// countLeadingDigits returns how many digits b begins with.
func countLeadingDigits(b []byte) int {
	i := 0
	for i < len(b) && jsonline.IsDigit(b[i]) {
		i++
	}
	return i
}
