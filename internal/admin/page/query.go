package page

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/aggregate"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
)

const (
	maxQueryGroups    = 20_000 // per query: the page may share its process with the writer
	maxUnbucketedRows = 50     // rows of a query without time buckets
)

// queryHandler serves the route "query".
func (p *Page) queryHandler() http.HandlerFunc {
	return p.scanHandler(newScanLock(), query)
}

// queryResult is the response to a query. Its cells are text, because JavaScript would round long numbers.
type queryResult struct {
	Columns       []string     `json:"columns"`
	NumKeyColumns int          `json:"keys"`
	Interval      int64        `json:"every"` // milliseconds; if not 0, the first column is the time
	Rows          [][]textSpan `json:"rows"`
	Notes         []string     `json:"notes"`

	SortColumn int  `json:"sort"` // the column that orders the rows
	Descending bool `json:"descending"`
}

// splitAggregates splits at the spaces and commas that are outside of brackets, but not around an operator.
func splitAggregates(text string) (functions []string) {
	const operators = "+-*/"
	for {
		text = strings.TrimLeft(text, " \t,")
		if text == "" {
			return functions
		}
		end := operandEnd(text)
		for {
			rest := strings.TrimLeft(text[end:], " \t")
			joined := rest != "" && (strings.Contains(operators, rest[:1]) || strings.Contains(operators, text[end-1:end]))
			if !joined || rest[0] == ',' {
				break
			}
			end = len(text) - len(rest) + operandEnd(rest)
		}
		functions, text = append(functions, text[:end]), text[end:]
	}
}

// operandEnd returns the end of the first word, with the brackets that follow it.
func operandEnd(text string) int {
	end := strings.IndexAny(text+" ", " \t,(")
	rest := strings.TrimLeft(text[end:], " \t")
	if !strings.HasPrefix(rest, "(") {
		return end
	}
	if closed := filter.BracketEnd(rest); closed >= 0 {
		return len(text) - len(rest) + closed
	}
	return len(text)
}

// query computes an aggregate, as "logbraid query" does. Without "every" it returns only the first rows, ordered by "sort"
// and "reverse". By default those are the largest.
func query(r *http.Request, log *reader.Log, req reader.Request) (any, error) {
	v := r.URL.Query()
	spec := aggregate.Spec{
		Funcs:     splitAggregates(strings.Join(v["func"], " ")),
		By:        v["by"],
		Every:     v.Get("every"),
		MaxGroups: maxQueryGroups,
	}
	spec.Zone, _ = zoneOf(r) // openLog has checked it
	if len(spec.Funcs) == 0 {
		spec.Funcs = []string{"count"}
	}
	if spec.Every == "" {
		spec.Sort, spec.Reverse = cmp.Or(v.Get("sort"), spec.Funcs[0]), v.Has("reverse")
	}
	q, err := spec.Parse()
	if err != nil {
		return nil, err
	}
	result, err := aggregate.Run(r.Context(), log, req, q)
	if err != nil {
		return nil, err
	}
	every, _ := units.ParseDuration(spec.Every)
	t := queryResult{
		Columns:       result.Columns,
		NumKeyColumns: result.NumKeyColumns,
		Interval:      every.Milliseconds(),
		Rows:          [][]textSpan{},
		Notes:         result.Notes,
	}
	t.SortColumn = max(0, slices.Index(t.Columns, spec.Sort))
	if every == 0 && !slices.Contains(t.Columns, spec.Sort) {
		t.SortColumn = q.ChartColumn()
	}
	t.Descending = (t.SortColumn >= t.NumKeyColumns) != spec.Reverse
	if n := len(result.Rows); every == 0 && n > maxUnbucketedRows {
		result.Rows = result.Rows[:maxUnbucketedRows]
		t.Notes = append(t.Notes,
			fmt.Sprintf("the %s %d of %s groups", t.describeOrder(), maxUnbucketedRows, text.FormatCount(uint64(n))))
	}
	for _, cells := range result.Rows {
		row := make([]textSpan, len(cells))
		for i, cell := range cells {
			row[i] = newCell(t.Columns[i], cell)
			if i >= t.NumKeyColumns || every != 0 || strings.HasSuffix(t.Columns[i], ")") {
				// A computed value, which no field has, gets no filter.
				row[i] = textSpan{Text: row[i].Text}
			}
			if string(cell) == "null" {
				row[i] = textSpan{}
			}
		}
		t.Rows = append(t.Rows, row)
	}
	return t, nil
}

// describeOrder names the rows that the table's order puts first.
func (r queryResult) describeOrder() string {
	switch {
	case r.SortColumn < r.NumKeyColumns && r.Descending:
		return "last"
	case r.SortColumn < r.NumKeyColumns:
		return "first"
	case r.Descending:
		return "largest"
	}
	return "smallest"
}
