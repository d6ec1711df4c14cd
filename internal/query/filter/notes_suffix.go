package filter

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A quantity is a decimal number with an optional suffix, such as 80% or 1.5 GB.
type quantity struct {
	negative bool
	whole    string // without leading zeros
	fraction string // without trailing zeros
	suffix   string
}

var quantityPattern = lazyregexp.New(`^([+-]?)0*(\d{1,20})(?:\.(\d{1,20}))? ?([%°€\pL][\pL/]*)?$`)

func parseQuantity(text string) (q quantity, ok bool) {
	parts := quantityPattern.FindStringSubmatch(text)
	if parts == nil {
		return q, false
	}
	return quantity{negative: parts[1] == "-", whole: parts[2], fraction: strings.TrimRight(parts[3], "0"), suffix: parts[4]}, true
}

// observeSuffix keeps an example of a number with a suffix, if the field is ordered. value is the field's JSON.
func (s *comparisonState) observeSuffix(value []byte) {
	if s.exampleQuantity != "" || value[0] != '"' || !s.isOrdering() {
		return
	}
	text := jsonline.Text(value)
	if q, _ := parseQuantity(text); q.suffix != "" {
		s.exampleQuantity = text
	}
}

// suffixNotes returns a note if v is a number with a suffix that was ordered as text against others, such as example.
func (c *comparison) suffixNotes(v Condition, example string) []string {
	limit, _ := parseQuantity(v.text)
	if example == "" || limit.suffix == "" || v.number != nil {
		return nil
	}
	note := fmt.Sprintf("%q is ordered as text, in which 9%s comes after 10%[2]s; ", c.key, limit.suffix)
	if isDuration(v.text) && isDuration(example) && !c.isColumn {
		return []string{note + advise("number("+c.spellField()+")"+v.op+strings.ReplaceAll(v.text, " ", ""))}
	}
	return []string{note + c.quantityAdvice(v.op, limit)}
}

// numberAdvice returns what to write if v is a number but the field is not, or "". example is a value with a suffix, if any.
func (c *comparison) numberAdvice(v Condition, example string) string {
	limit, ok := parseQuantity(v.text)
	switch {
	case v.number == nil:
	case ok && example != "" && !isDuration(example):
		stored, _ := parseQuantity(example)
		limit.suffix = cmp.Or(limit.suffix, stored.suffix)
		return c.quantityAdvice(v.op, limit)
	case !c.asNumber:
		return fmt.Sprintf("number(%s) in --filter reads text such as 1.50 and 1.5s", Quote(c.key))
	}
	return ""
}

func isDuration(text string) bool {
	_, err := units.ParseDuration(text)
	return err == nil
}

// quantityAdvice suggests a regular expression, since number() reads no suffix but those of durations.
func (c *comparison) quantityAdvice(op string, limit quantity) string {
	name := c.spellField()
	sign := `\+?`
	wantsAbove := op[0] == '>'
	if limit.negative {
		sign = "-"
		wantsAbove = !wantsAbove
	}
	wantsLimit := strings.HasSuffix(op, "=")
	prefixes := limit.prefixesAbove(wantsLimit == wantsAbove)
	expr := name + "~" + quoteRegexp("^"+sign+"0*("+strings.Join(prefixes, "|")+`)[\d.]* ?`+limit.suffix+"$")
	if !wantsAbove {
		expr = "(" + name + "~" + quoteRegexp(`\d ?`+limit.suffix+"$") + " not " + expr + ")"
	}
	if c.wholeList {
		return fmt.Sprintf("log a plain number, or for the values in %s use --filter and %s", limit.suffix, advise(expr))
	}
	return fmt.Sprintf("log a plain number, or for the values in %s %s", limit.suffix, advise(expr))
}

// prefixesAbove returns regular expressions for the beginnings of the numbers that exceed q, ignoring signs.
func (q quantity) prefixesAbove(orEqual bool) []string {
	anyDigits := func(n int) string { return strings.Repeat(`\d`, max(n, 0)) }
	literal := strings.NewReplacer(".", `\.`).Replace
	number := q.whole + "." + q.fraction
	prefixes := []string{"[1-9]" + anyDigits(len(q.whole))}
	for i, digit := range number {
		switch rest := anyDigits(len(q.whole) - i - 1); digit {
		case '.', '9':
		case '8':
			prefixes = append(prefixes, literal(number[:i])+"9"+rest)
		default:
			prefixes = append(prefixes, fmt.Sprintf("%s[%c-9]%s", literal(number[:i]), digit+1, rest))
		}
	}
	if orEqual {
		return append(prefixes, literal(strings.TrimSuffix(number, ".")))
	}
	return append(prefixes, literal(number)+"0*[1-9]")
}
