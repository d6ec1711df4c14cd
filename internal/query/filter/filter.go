// Package filter selects the records that a query applies to. The commands, the web page and pkg/consumer all use it.
//
//	spec.go             a filter as the user typed it
//	condition.go        one comparison of a field, such as gain<=0
//	expr*.go            expressions: the tree, its parser, its tokenizer and its evaluation
//	comparison.go       a leaf of an expression, such as status=500,502
//	extract.go          fields extracted from a message
//	compute.go          fields computed by arithmetic
//	formula*.go         the parser for arithmetic, also in comparisons of result rows
//	related.go          the records that share a field's value with a match
//	notes*.go           warnings that a result may not be what the user meant
//	job_length.go       duration_ms, which both a job's end record and programs use
//	job_field.go        the derived field logbraid_job
//	matcher.go          applies a filter to one line at a time
//	prefilter.go, scan.go    what a line must contain to pass, and the search for that in blocks of lines
//	dfa.go              fast matching of a regular expression
//	hints*.go           explanations of why nothing matched
package filter

import (
	"regexp"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
)

// A Filter passes the records for which all of its parts hold. The zero value passes everything.
type Filter struct {
	record.Filter
	Since, Until time.Time // by record time, Until exclusive; zero for no limit
	Run          string
	Grep         *regexp.Regexp // matched against the record as displayed
	Extract      *Extraction    // if set, Expr applies to the record with the derived fields
	Expr         *Expr

	// Related is an optional list of fields. If it is set, the other parts only choose the matches, and the result is every
	// record that shares its values in these fields with a match. That takes two searches, which package reader runs. A
	// Matcher ignores Related.
	Related []string

	// Test, if not nil, is called last. Its line may be invalid JSON. It must be safe for concurrent use.
	Test func(line []byte) bool
	// InJob is like Test, but is called before the conditions, whose notes must not count the records of other jobs.
	InJob func(line []byte) bool
	JobOf JobOf // nil if no record has a job

	narrowKeys []string // set by [Hints.Narrow]; a Scan skips most lines that have none of these keys
	watch      *watch   // set by [Hints.Watch]
	shown      []string // set by [Filter.Showing]
	period     *Period
}

// FastMatch returns an equivalent of re.Match that is several times faster over many texts. It is not safe for concurrent
// use.
func FastMatch(re *regexp.Regexp) func(text []byte) bool { return newDFA(re).match }
