package aggregate

import (
	"slices"

	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/pkg/record"
)

const ownRecordsNote = "left out logbraid's own records, or their figures; --logger logbraid selects them"

// An ownRecords says which of logbraid's own records count in an aggregate.
type ownRecords uint8

const (
	ownNone     ownRecords = iota
	ownProblems            // warnings and errors, without their figures: a count of errors must not omit a worker's death
	ownAll
)

// ownRecordsFor returns ownAll if the question asks for logbraid's records by name, and ownProblems if it is about levels or
// selects by content.
func (q *Query) ownRecordsFor(f filter.Filter) ownRecords {
	asksForOwn := func(t term) bool { return t.condition.NamesOwnRecords() || filter.IsOwnField(t.field) }
	mayReadLevel := func(t term) bool { return t.field == "level" || t.condition != nil }
	byContent := f.Expr != nil || f.Grep != nil
	switch {
	case f.NamesOwnRecords() || slices.ContainsFunc(q.terms, asksForOwn):
		return ownAll
	case f.Level != 0 || byContent || slices.ContainsFunc(q.terms, mayReadLevel):
		return ownProblems
	}
	return ownNone
}

// admits reports whether a record counts in an aggregate, and whether its figures do.
func (o ownRecords) admits(head *jsonline.Head, line []byte) (counts, withFigures bool) {
	if o == ownAll || !isOwn(head, line) {
		return true, true
	}
	return o == ownProblems && record.Level(head.Level) >= record.Warn, false
}

// isOwn reports whether logbraid wrote a record. A program may have a logger with the name of the wrapper's.
func isOwn(head *jsonline.Head, line []byte) bool {
	if string(head.Logger) == wire.CommandLogger {
		return outcome.OfLine(line).Scope != 0
	}
	return string(head.Logger) == wire.OwnLogger
}
