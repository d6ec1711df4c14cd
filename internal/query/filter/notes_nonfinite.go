package filter

import (
	"fmt"
	"strings"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
)

var nonFiniteSpelling = lazyregexp.New(`^([+-]?)(?:(?:math|np|numpy|torch)?\.|float\(['"]([+-]?))?(inf|infinity|∞|nan)(?:['"]\))?$`)

// storedNonFinite returns the stored string for a spelling of infinity or NaN, or "" for other text.
func storedNonFinite(text string) string {
	parts := nonFiniteSpelling.FindStringSubmatch(strings.ToLower(text))
	switch {
	case parts == nil:
		return ""
	case parts[3] == "nan":
		return "NaN"
	case strings.Count(parts[1]+parts[2], "-") == 1:
		return "-Inf"
	}
	return "+Inf"
}

// misspellsNonFinite reports whether the value means infinity or NaN, but will not match it as intended: either it is not
// the stored spelling, or the operator orders, and those strings have no numeric order.
func (c *Condition) misspellsNonFinite() bool {
	return c.nonFinite != "" && (c.nonFinite != c.text || c.isOrdering())
}

func (c *Condition) nonFiniteAdvice() string {
	op := "="
	if asked := c.op + c.nonFinite; c.op == "!=" || asked == "<+Inf" || asked == ">-Inf" {
		op = "!="
	}
	return fmt.Sprintf("that number is stored as the text %q, so write %s%s%[1]s", c.nonFinite, Quote(c.key), op)
}

// nonFiniteWordNote returns a note if a search word names infinity or NaN but would not find its stored form, ignoring case.
// Otherwise it returns "".
func nonFiniteWordNote(word string) string {
	stored := storedNonFinite(word)
	if stored == "" || strings.Contains(strings.ToLower(stored), strings.ToLower(word)) {
		return ""
	}
	return fmt.Sprintf("%q was searched for as text; that number is stored as the text %q, so write FIELD=%[2]s", word, stored)
}
