package layout

import (
	"strconv"
	"strings"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
)

var (
	datePattern   = lazyregexp.New(`^(\d{4})[-_.]?(\d\d)[-_.]?(\d\d)(.*)`)
	numberPattern = lazyregexp.New(`\.\d+$|\d+`)
)

// dateSortKey splits a dated suffix into numbers: year, month, day, the parts of a time of day, and a counter. Dates thus sort the
// same with and without separators, and 2026-12-30.2 precedes 2026-12-30.10.
func dateSortKey(suffix string) (key []uint64) {
	m := datePattern.FindStringSubmatch(suffix)
	if m == nil {
		return nil
	}
	parts := []string{m[1], m[2], m[3]}
	for _, number := range numberPattern.FindAllString(m[4], -1) {
		digits, isCounter := strings.CutPrefix(number, ".")
		for !isCounter && len(digits) > 2 && len(digits)%2 == 0 { // a time such as 093000
			parts = append(parts, digits[:2])
			digits = digits[2:]
		}
		parts = append(parts, digits)
	}
	for _, digits := range parts {
		n, _ := strconv.ParseUint(digits, 10, 64) // a larger number sorts last
		key = append(key, n)
	}
	return key
}
