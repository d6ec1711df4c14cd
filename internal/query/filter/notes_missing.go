package filter

import (
	"fmt"
	"slices"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
)

// A Test applies an expression to every record of a result. It is not safe for concurrent use. No search skips records on
// its behalf, so its notes cover "=" too.
type Test struct {
	matcher *Matcher
	share   bool
	records uint64
	_       cacheLine
}

// cacheLine pads a struct with counters, to prevent false sharing between goroutines.
type cacheLine [64]byte

// NewTest returns a Test for e. If share is set, the notes also count the records that lack one of its fields.
func NewTest(e *Expr, share bool) *Test {
	m := NewMatcher(Filter{Expr: e})
	m.unfiltered = true
	return &Test{matcher: m, share: share}
}

// Holds reports whether a record passes.
func (t *Test) Holds(line []byte) bool {
	holds := t.matcher.Match(line)
	t.records++
	if !t.share {
		return holds
	}
	for _, f := range t.matcher.fields {
		if f.evaluated < t.records { // skipped by a short-circuiting "and" or "or"
			f.evaluated = t.records
			if value := jsonline.Lookup(line, f.key); value != nil && value[0] != 'n' {
				f.present++
			}
		}
	}
	return holds
}

// WarningsOfTests is [Warnings] for the tests of one expression.
func WarningsOfTests(tests ...*Test) []string {
	var matchers []*Matcher
	var records uint64
	for _, t := range tests {
		matchers, records = append(matchers, t.matcher), records+t.records
	}
	notes := Warnings(matchers...)
	if !tests[0].share {
		return notes
	}
	var done []string // a field whose presence the expression tests needs no note
	for _, f := range matchers[0].fields {
		if f.testsPresence() {
			done = append(done, f.key)
		}
	}
	for i, f := range matchers[0].fields {
		missing := records
		for _, m := range matchers {
			missing -= m.fields[i].present
		}
		if missing > 0 && !slices.Contains(done, f.key) {
			notes = append(notes, fmt.Sprintf("%s of %s records have no %q and count in the share's total; --filter '%s=*' leaves them out",
				text.Count(missing), text.Count(records), f.key, Quote(f.key)))
		}
		done = append(done, f.key)
	}
	return notes
}

func (c *comparison) testsPresence() bool {
	return slices.ContainsFunc(c.patterns, func(parts []string) bool { return slices.Equal(parts, []string{"", ""}) }) ||
		slices.ContainsFunc(c.values, func(v Condition) bool { return v.text == "null" })
}
