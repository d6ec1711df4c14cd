package filter

import (
	"fmt"
	"slices"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/base/shell"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
)

// A Predicate applies an expression to every record of a result. It is not safe for concurrent use. No search skips records on
// its behalf, so its notes cover "=" too.
type Predicate struct {
	matcher      *Matcher
	countMissing bool
	recordCount  uint64
	_            cacheLinePad
}

// cacheLinePad pads a struct with counters, to prevent false sharing between goroutines.
type cacheLinePad [64]byte

// NewPredicate returns a Predicate for e. If countMissing is set, the notes also count the records that lack one of its fields.
func NewPredicate(e *Expr, countMissing bool) *Predicate {
	m := NewMatcher(Filter{Expr: e})
	m.seesAllLines = true
	return &Predicate{matcher: m, countMissing: countMissing}
}

// Match reports whether a record passes.
func (p *Predicate) Match(line []byte) bool {
	holds := p.matcher.Match(line)
	p.recordCount++
	if !p.countMissing {
		return holds
	}
	for _, f := range p.matcher.comparisons {
		if f.evaluatedCount < p.recordCount { // skipped by a short-circuiting "and" or "or"
			f.evaluatedCount = p.recordCount
			if value := jsonline.Lookup(line, f.key); value != nil && value[0] != 'n' {
				f.presentCount++
			}
		}
	}
	return holds
}

// PredicateWarnings is [Warnings] for the predicates of one expression.
func PredicateWarnings(predicates ...*Predicate) []string {
	var matchers []*Matcher
	var records uint64
	for _, p := range predicates {
		matchers = append(matchers, p.matcher)
		records += p.recordCount
	}
	notes := Warnings(matchers...)
	if !predicates[0].countMissing {
		return notes
	}
	var done []string // a field whose presence the expression tests needs no note
	for _, f := range matchers[0].comparisons {
		if f.testsPresence() {
			done = append(done, f.key)
		}
	}
	for i, f := range matchers[0].comparisons {
		missing := records
		for _, m := range matchers {
			missing -= m.comparisons[i].presentCount
		}
		if missing > 0 && !slices.Contains(done, f.key) {
			notes = append(notes, fmt.Sprintf("%s of %s %s %s no %q and %s in the share's total; --filter %s leaves %s out",
				text.FormatCount(missing), text.FormatCount(records), english.Plural(records, "record", "records"),
				english.Plural(missing, "has", "have"), f.key, english.Plural(missing, "counts", "count"),
				shell.Quote(Quote(f.key)+"=*"), english.Plural(missing, "it", "them")))
		}
		done = append(done, f.key)
	}
	return notes
}

func (c *comparison) testsPresence() bool {
	return slices.ContainsFunc(c.globs, isLoneStar) || slices.ContainsFunc(c.values, func(v Condition) bool { return v.text == "null" })
}
