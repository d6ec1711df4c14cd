// Package filter decides which records a question is about. The commands, the page and pkg/consumer all use it.
//
//	spec.go       a filter as it is typed
//	condition.go  one comparison of a field, such as gain<=0
//	expr.go       the tree of an expression; expr_parse.go and expr_scan.go read it, expr_match.go evaluates it
//	comparison.go a leaf of it, such as status=500,502
//	extract.go    fields made of parts of a message
//	compute.go    fields made by arithmetic; formula.go reads arithmetic, formula_row.go in a comparison of rows
//	related.go    the records that share a field's value with a match
//	notes.go      where an answer may not be what was meant
//	              notes_values.go for types and spellings, notes_missing.go for shares, notes_renamed.go, notes_time.go,
//	              notes_nonfinite.go
//	job_length.go the key that a job's end record shares with programs
//	job_field.go  the derived field logbraid_job
//	matcher.go    a filter applied to one line after another
//	clue.go       what a line must have to pass; scan.go searches blocks of lines for it
//	sieve.go      most lines are sorted out before they are parsed
//	dfa.go        a regular expression, matched fast
//	hints.go      why nothing matched; hints_names.go for loggers, apps and workers, hints_watch.go during the search itself
package filter

import (
	"regexp"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
)

// A Filter passes the records for which all of its parts hold. The zero value passes everything.
type Filter struct {
	record.Filter
	Since, Until time.Time // by the records' own times, Until excluded; zero: no limit
	Run          string
	Where        []Condition
	Grep         *regexp.Regexp // matches the record as it is shown
	Extract      *Extraction    // has the conditions in place of Where and Expr
	Expr         *Expr

	// Related, unless empty, are fields. The other parts then only choose the matches, and the records that are asked for are all
	// that share their values with a match. That takes two searches: package reader makes them, and a Matcher ignores it.
	Related []string

	// Test, unless nil, is asked last, about lines that may not be valid JSON. Several goroutines may call it at once.
	Test func(line []byte) bool
	// InJob is like Test, but is asked before the conditions, whose notes must not count the records of other jobs.
	InJob func(line []byte) bool
	JobOf JobOf // nil: no record has a job

	mentions []string // of [Hints.Narrow]: a Scan leaves out most lines that have none of these keys
	watch    *watch   // of [Hints.Watch]
	shown    []string // of [Filter.Showing]
	period   *Period
}

// FastMatch returns a function that answers as re.Match does, several times faster over many texts. It is for one goroutine.
func FastMatch(re *regexp.Regexp) func(text []byte) bool { return newDFA(re).match }
