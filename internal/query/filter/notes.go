package filter

import (
	"fmt"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
)

// A tally is what a matcher has noticed about one condition or comparison.
type tally struct {
	misfits int  // records that only the type of the field kept out
	guessed bool // a number of unknown unit was compared with a duration
	equaled bool // a field had the very value
	list    bool // a field was a list
}

func (t *tally) add(other tally) {
	t.misfits += other.misfits
	t.guessed, t.equaled, t.list = t.guessed || other.guessed, t.equaled || other.equaled, t.list || other.list
}

// Misfits says where the answer of the matchers of one filter may not be what was meant: records left out because a field
// could not be ordered against a value, a unit that was guessed, a value of --where that was taken literally.
func Misfits(matchers ...*Matcher) (notes []string) {
	notes = matchers[0].f.Extract.notes()
	if matchers[0].then != nil {
		var then []*Matcher
		for _, m := range matchers {
			then = append(then, m.then)
		}
		return append(notes, Misfits(then...)...)
	}
	add := func(more ...string) {
		for _, note := range more {
			if !slices.Contains(notes, note) {
				notes = append(notes, note)
			}
		}
	}
	for i, c := range matchers[0].f.Where {
		var sum tally
		for _, m := range matchers {
			sum.add(m.tallies[i])
		}
		add(c.notes(sum, false)...)
		if meant := c.looksLike(); meant != "" && !sum.equaled {
			add(fmt.Sprintf("--where takes all of %q as one literal value; for %s use --filter", c.text, meant))
		} else if sum.list && !strings.HasPrefix(c.text, "[") && c.text != "null" {
			add(c.listNote())
		}
	}
	for i, t := range matchers[0].fields {
		var sum tally
		for _, m := range matchers {
			sum.add(m.fields[i].tally)
		}
		for _, c := range t.values {
			add(c.notes(sum, t.asNumber)...)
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

func (c *Condition) listNote() string {
	return fmt.Sprintf("%q is a list, which --where compares as a whole; --filter compares its elements", c.key)
}

var moreConditions = lazyregexp.New(`(?i)(?: |&&|\|\||,)\s*[\pL_][\pL\d_.]*\s*(?:!=|[=<>])| (?:and|or) `)

// looksLike names what the value of a condition would be in an expression; "" if it would be the same.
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
