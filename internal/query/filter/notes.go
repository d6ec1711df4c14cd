package filter

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
)

// A tally holds a matcher's observations about one comparison.
type tally struct {
	misfits int  // records excluded only by the field's type
	guessed bool // a number of unknown unit was compared with a duration
	equaled bool // a field equaled the value
	literal bool // a field equaled the value, although that looks like a misspelt infinity or NaN

	types   typeSet // seen in the fields and in the elements of lists
	named   string  // a value that is also the name of a field of the same record
	padded  string  // a value with leading zeros that a number has equaled
	sampler         // picks the records for lookForFields
}

// A sampler picks the first records and a few of the rest, for checks that would slow the search.
type sampler struct{ seen uint }

func (s *sampler) picks() bool {
	const first, step = 1000, 251
	s.seen++
	return s.seen <= first || s.seen%step == 0
}

// sawEqual records that a field's JSON equals the value of c. It ignores conditions with < <= > or >=.
func (t *tally) sawEqual(c *Condition, value []byte) {
	if c.orders() {
		return
	}
	t.equaled, t.literal = true, t.literal || c.misspellsNonFinite()
	if c.hasLeadingZeros() && isNumber(value) {
		t.padded = c.text
	}
}

func (t *tally) lookForFields(line []byte, values ...Condition) {
	for i := range values {
		if values[i].namesField(line) {
			t.named = values[i].text
		}
	}
}

func (t *tally) add(other tally) {
	t.misfits += other.misfits
	t.literal = t.literal || other.literal
	t.guessed = t.guessed || other.guessed
	t.equaled = t.equaled || other.equaled
	t.types, t.named, t.padded = t.types|other.types, cmp.Or(t.named, other.named), cmp.Or(t.padded, other.padded)
}

// Warnings returns notes on why the result of one filter's matchers may not be what the user meant:
//   - records were left out because a field could not be ordered against a value
//   - a unit was guessed
//   - a value of --where was taken literally
//   - no field could equal a value
//   - a reserved key hides a logged field
//   - a job's length was compared
func Warnings(matchers ...*Matcher) (notes []string) {
	notes = append(matchers[0].f.Extract.notes(), matchers[0].f.jobNameNotes()...)
	add := func(more ...string) {
		for _, note := range more {
			if !slices.Contains(notes, note) {
				notes = append(notes, note)
			}
		}
	}
	for _, key := range matchers[0].renamed.keys {
		if slices.ContainsFunc(matchers, func(m *Matcher) bool { return slices.Contains(m.renamed.found, key) }) {
			add(renamedNote(key))
		}
	}
	if slices.ContainsFunc(matchers, func(m *Matcher) bool { return m.matchedJobEnd }) {
		add(jobEndNote)
	}
	for i, t := range matchers[0].fields {
		var sum tally
		for _, m := range matchers {
			sum.add(m.fields[i].tally)
		}
		add(t.notes(sum, matchers[0].unfiltered)...)
	}
	return notes
}

// notes returns the notes on each of the comparison's values.
func (c *comparison) notes(t tally, unfiltered bool) (notes []string) {
	for _, v := range c.values {
		representative := c.negated || v.orders() || t.equaled || unfiltered
		sawWholeList := c.wholeList && representative && t.types&listType != 0
		if c.negated {
			v.op = "!=" // as it was typed
		}
		notes = append(notes, v.notes(t, c.asNumber)...)
		if meant := v.looksLike(); meant != "" && !t.equaled {
			notes = append(notes, fmt.Sprintf("--where takes all of %q as one literal value; for %s use --filter", v.text, meant))
		} else if sawWholeList && !strings.HasPrefix(v.text, "[") && v.text != "null" {
			notes = append(notes, v.listNote())
		} else {
			notes = append(notes, v.valueNotes(t, representative)...)
		}
	}
	return notes
}

var version = lazyregexp.New(`^v?\d+(\.\d+)+$`)

func (c *Condition) notes(t tally, asNumber bool) (notes []string) {
	if t.misfits > 0 {
		note := fmt.Sprintf("records left out because %s: %d", c.mismatch(), t.misfits)
		if c.number != nil && !asNumber {
			note += fmt.Sprintf("; number(%s) in --filter reads text such as 1.50 and 1.5s", Quote(c.key))
		}
		notes = append(notes, note)
	}
	if t.guessed && c.guessed {
		notes = append(notes, fmt.Sprintf("%q has no unit in its name and was taken as seconds, so %s is %s; for another unit give a plain number",
			c.key, c.text, c.number.Append(nil)))
	}
	if c.orders() && c.number == nil && version.MatchString(c.text) {
		notes = append(notes, fmt.Sprintf("%q is ordered as text, in which 1.9 comes after 1.10", c.key))
	}
	return notes
}

// valueNotes explains why the value may not mean what it seems to. A search skips the records that cannot meet "=", so a
// tally may not be representative. In that case [Hints] checks the types and names instead.
func (c *Condition) valueNotes(t tally, representative bool) (notes []string) {
	if t.padded != "" && t.padded == c.text {
		notes = append(notes, fmt.Sprintf(`%s also equals the number %s in %q; for the text alone write "%[1]s" in quotes`, c.text, c.number.Append(nil), c.key))
	}
	spelling := c.spellingNote()
	switch {
	case c.misspellsNonFinite() && !t.literal:
		notes = append(notes, fmt.Sprintf("%q was compared as text; %s", c.text, c.nonFiniteAdvice()))
	case spelling != "" && !t.equaled:
		notes = append(notes, spelling)
	case !representative:
	case t.named != "" && t.named == c.text && !t.equaled:
		notes = append(notes, c.fieldNote(t.types))
	case t.types == numberType && c.unquoted && function.MatchString(c.text):
		notes = append(notes, c.functionNote())
	case t.types == numberType && c.isArithmetic():
		notes = append(notes, c.arithmeticNote())
	case !c.orders() && t.types&^listType != 0 && !c.canEqual(t.types):
		notes = append(notes, c.typeNote(t.types))
	}
	return notes
}

func (c *Condition) listNote() string {
	return fmt.Sprintf("%q is a list, which --where compares as a whole; --filter compares its elements", c.key)
}

var moreConditions = lazyregexp.New(`(?i)(?: |&&|\|\||,)\s*[\pL_][\pL\d_.]*\s*(?:!=|[=<>])| (?:and|or) `)

// looksLike describes what a --where value would mean in an expression, or returns "" if the meaning would be the same.
func (c *Condition) looksLike() string {
	switch {
	case !c.bare:
		return ""
	case moreConditions.MatchString(c.text):
		return "several conditions"
	case c.orders():
		return ""
	case strings.HasPrefix(c.text, "~"):
		return "a regular expression"
	case strings.Contains(c.text, "*"):
		return "a pattern"
	case strings.ContainsAny(c.text, ",|"):
		return "a list of values"
	}
	return ""
}
