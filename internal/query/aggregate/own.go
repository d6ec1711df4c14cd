package aggregate

import (
	"encoding/json"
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

// An ownSeen has a bit for each thing that a query has done with logbraid's own records.
type ownSeen uint8

const (
	omittedRecord ownSeen = 1 << iota
	omittedFigure
	countedProblem
)

// withOwnNotes adds a note if the user may miss what was left out. It removes the filter's note on an end record that did not count.
func (g *groups) withOwnNotes(notes []string, rows [][]json.RawMessage) []string {
	if g.own != ownAll && g.ownSeen&countedProblem == 0 {
		notes = slices.DeleteFunc(notes, func(note string) bool { return note == filter.JobEndNote })
	}
	missing := g.possiblyMissingFields(rows)
	foundNothing := g.recordCount == 0 || slices.ContainsFunc(g.fields, func(name string) bool { return slices.Contains(missing, name) })
	if g.ownSeen&omittedFigure != 0 || g.ownSeen&omittedRecord != 0 && foundNothing {
		notes = append(notes, ownRecordsNote)
	}
	return notes
}
