package filter

import (
	"fmt"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// quantityPattern matches a decimal number with a suffix, such as 80% or 1.5 GB. A seat such as 14A has the same form.
var quantityPattern = lazyregexp.New(`^[+-]?0*\d{1,20}(\.\d{1,20})? ?[%°€\pL][\pL/]*$`)

// quantityAdvice has no filter to offer, since number() reads no suffix but those of durations.
const quantityAdvice = "if it is a quantity, log a plain number, such as 80 for 80%"

// observeSuffix keeps an example of a number with a suffix, if the field is ordered. value is the field's JSON.
func (s *comparisonState) observeSuffix(value []byte) {
	if s.exampleQuantity != "" || value[0] != '"' || !s.isOrdering() {
		return
	}
	if text := jsonline.Text(value); quantityPattern.MatchString(text) {
		s.exampleQuantity = text
	}
}

// suffixNotes returns a note if v is a number with a suffix that was ordered as text against others, such as example.
func (c *comparison) suffixNotes(v Condition, example string) []string {
	if example == "" || v.number != nil || !quantityPattern.MatchString(v.text) {
		return nil
	}
	advice := quantityAdvice
	if isDuration(v.text) && isDuration(example) && !c.isColumn {
		advice = "--filter can compare durations, as in number(took)>1.5s" + shellQuotesAdvice
	}
	return []string{misreadIf(v.unquoted, fmt.Sprintf("%q is ordered as text, in which 9 comes after 10; %s", c.key, advice))}
}

// numberAdvice returns what to do if v is a number but the field is not, or "". example is a value with a suffix, if any.
func (c *comparison) numberAdvice(v Condition, example string) string {
	switch {
	case v.number == nil:
	case example != "" && !isDuration(example):
		return quantityAdvice
	case !c.asNumber:
		return fmt.Sprintf("number(%s) in --filter reads durations such as 1.5s", Quote(c.key))
	}
	return ""
}

func isDuration(text string) bool {
	_, err := units.ParseDuration(text)
	return err == nil
}
