package filter

import (
	"fmt"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// "=" compares a string as text, since python=3.1 must not match "3.10". So took=0.5 misses "0.500", and gets a note.

// observeSpelling keeps the text of a string that no value has equaled, if it is the same number as one of them.
func (s *comparisonState) observeSpelling(text []byte) {
	for i := range s.values {
		if s.otherSpelling == "" && s.values[i].isSameNumber(text) {
			s.otherSpelling = string(text)
		}
	}
}

// isSameNumber reports whether the condition is an equality with a number that was typed without quotes, and text is that number.
func (c *Condition) isSameNumber(text []byte) bool {
	isNumericEquality := c.number != nil && c.unquoted && !c.isOrdering()
	if !isNumericEquality || !jsonline.IsPlainNumber(text) {
		return false
	}
	number, ok := jsonline.ParseDecimal(text)
	return ok && number.Compare(c.number) == 0
}

// spellingNotes returns a note if a string that did not equal the value is the same number.
func (c *Condition) spellingNotes(text string) []string {
	if !c.isSameNumber([]byte(text)) {
		return nil
	}
	return []string{fmt.Sprintf("%q has the text %q, which does not equal %s; to compare numbers write number(%s)%s%[3]s in --filter",
		c.key, text, c.text, Quote(c.key), c.op)}
}
