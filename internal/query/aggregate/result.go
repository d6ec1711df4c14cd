package aggregate

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// A Result is the output of a query.
type Result struct {
	Columns []string            `json:"columns"`
	Keys    int                 `json:"keys"`  // number of leading columns that identify the group; the functions follow
	Rows    [][]json.RawMessage `json:"rows"`  // null where a group has no value
	Notes   []string            `json:"notes"` // what was left out, and fields that do not exist
}

// rows returns all groups, sorted. It empties g.
func (g *groups) rows() [][]json.RawMessage {
	rows := make([][]json.RawMessage, 0, len(g.byKey))
	for key, group := range g.byKey {
		row := make([]json.RawMessage, 0, len(g.columns))
		for _, cell := range strings.Split(key, "\t")[:g.keys] {
			row = append(row, json.RawMessage(cell))
		}
		for _, a := range group {
			cell := a.result()
			if cell == nil {
				cell = json.RawMessage(null)
			}
			row = append(row, cell)
		}
		g.applyFormulas(row)
		rows = append(rows, row)
		delete(g.byKey, key)
	}
	slices.SortFunc(rows, func(a, b []json.RawMessage) int {
		order := compareCells(a[g.sort], b[g.sort], g.descending)
		for i := 0; order == 0 && i < g.keys; i++ {
			order = compareCells(a[i], b[i], false)
		}
		return order
	})
	return rows
}

// compareCells puts null last in either direction.
func compareCells(a, b []byte, descending bool) int {
	switch {
	case string(a) == string(b):
		return 0
	case string(a) == null:
		return 1
	case string(b) == null:
		return -1
	case descending:
		return compareValues(b, a)
	}
	return compareValues(a, b)
}

// possiblyMissingFields returns the query's fields that may be missing from all matching records.
func (g *groups) possiblyMissingFields(rows [][]json.RawMessage) (names []string) {
	for i, t := range g.terms[:g.keys] {
		if !slices.ContainsFunc(rows, func(row []json.RawMessage) bool { return string(row[i]) != null }) {
			names = append(names, t.field)
		}
	}
	for i, t := range g.tallies {
		if a := g.arguments()[i]; a.condition != nil {
			names = append(names, a.condition.Fields()...)
		} else if t.numbers+t.others == 0 {
			names = append(names, a.field)
		}
	}
	return names
}

// result builds the Result, once the extractors have added all records. notes are those collected while reading.
func (g *groups) result(ctx context.Context, log *reader.Log, f filter.Filter, notes []string) (*Result, error) {
	unfilled, err := g.fillIn(f)
	if err != nil {
		return nil, err
	}
	rows := g.rows()
	period := []string{f.Period().EndNote()}
	checks := filter.NewHintsForAnswer(f, g.possiblyMissingFields(rows)...)
	if g.records == 0 {
		checks = filter.NewHints(f, g.possiblyMissingFields(rows)...)
		period = append(period, log.ExplainPeriod(ctx, f))
	}
	hints, err := log.Explain(ctx, checks)
	rows, havingNotes := g.applyHaving(rows)
	if g.limit > 0 {
		rows = rows[:min(g.limit, len(rows))]
	}
	for i := range rows {
		rows[i] = rows[i][:g.shown]
		g.convertTimes(rows[i])
	}
	r := &Result{Columns: g.columns[:g.shown], Keys: g.keys, Rows: rows, Notes: []string{}}
	for _, note := range slices.Concat(period, notes, g.nonNumericNotes(), g.formulaNotes(), hints, havingNotes, unfilled, []string{g.sortNote}) {
		if note != "" && !slices.Contains(r.Notes, note) {
			r.Notes = append(r.Notes, note)
		}
	}
	return r, err
}
