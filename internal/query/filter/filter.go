// Package filter decides which records a question is about. The commands, the page and pkg/consumer all use it.
//
//	spec.go       a filter as it is typed
//	condition.go  one comparison of a field, such as gain<=0
//	matcher.go    a filter applied to one line after another
//	sieve.go      most lines are sorted out before they are parsed
//	dfa.go        a regular expression, matched fast
//	hints.go      why nothing matched; hints_names.go for loggers, apps and workers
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
}
