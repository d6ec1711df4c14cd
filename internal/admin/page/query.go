package page

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/aggregate"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
)

const (
	maxQueryGroups    = 20_000 // per query: the page may share its process with the writer
	maxUnbucketedRows = 50     // rows of a table; lines get all rows
)

// limitAdvice says how to get more than maxQueryGroups from a command.
func limitAdvice(command string) string {
	return program.RewriteCommands(`run "logbraid ` + command + `", which allows more`)
}

// rowsHandler serves the route "query" or "table": as JSON for the panel, or with format=csv as a file. It holds lock meanwhile.
func (p *Page) rowsHandler(lock scanLock, forPanel scanFunc, file csvFile) http.HandlerFunc {
	serveJSON := p.scanHandler(lock, forPanel)
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("format") == "csv" {
			p.serveCSV(w, r, lock, file)
		} else {
			serveJSON(w, r)
		}
	}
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

	AsOf       time.Time `json:"as_of"`   // when the scan began; later records may be missing
	NumericKey bool      `json:"numeric"` // the first key has numbers, so the query can be drawn as a curve
	Curve      bool      `json:"curve"`   // Rows are the points of a curve
}

// splitAggregates splits at the spaces and commas that are outside of brackets, but not around an operator.
func splitAggregates(text string) (functions []string) {
	const operators = "+-*/="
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

// querySpec returns the query that a request names. Its parameters mean what the flags of "logbraid query" mean, except that
// rows by time are always in the order of time.
func querySpec(r *http.Request) aggregate.Spec {
	v := r.URL.Query()
	spec := aggregate.Spec{
		Funcs:       splitAggregates(strings.Join(v["func"], " ")),
		By:          v["by"],
		Every:       v.Get("every"),
		MaxGroups:   maxQueryGroups,
		LimitAdvice: limitAdvice("query"),
	}
	spec.Zone, _ = zoneOf(r) // openLog has checked it
	if len(spec.Funcs) == 0 {
		spec.Funcs = []string{"count"}
	}
	if spec.Every == "" {
		spec.Sort, spec.Reverse = v.Get("sort"), v.Has("reverse")
	}
	return spec
}

// query computes an aggregate, as "logbraid query" does. Without "every" it returns only the first rows, ordered by "sort"
// and "reverse". By default those are the largest. With "curve" and a numeric first key it returns all rows that can be drawn.
func query(r *http.Request, log *reader.Log, req reader.Request) (any, error) {
	began := time.Now()
	spec := querySpec(r)
	if spec.Every == "" {
		first, _ := aggregate.CutName(spec.Funcs[0])
		spec.Sort = cmp.Or(spec.Sort, first)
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
		AsOf:          began.UTC(),
		NumericKey:    result.NumKeyColumns > 0 && slices.ContainsFunc(result.Rows, startsWithNumber),
	}
	t.Curve = t.NumericKey && r.URL.Query().Has("curve")
	t.SortColumn = max(0, slices.Index(t.Columns, spec.Sort))
	if every == 0 && !slices.Contains(t.Columns, spec.Sort) {
		t.SortColumn = q.ChartColumn()
	}
	t.Descending = (t.SortColumn >= t.NumKeyColumns) != spec.Reverse
	if t.Curve {
		var notes []string
		result.Rows, notes = curveRows(result)
		t.Notes = append(t.Notes, notes...)
	} else if n := len(result.Rows); every == 0 && n > maxUnbucketedRows {
		result.Rows = result.Rows[:maxUnbucketedRows]
		t.Notes = append(t.Notes,
			fmt.Sprintf("the %s %d of %s groups", t.describeOrder(), maxUnbucketedRows, text.FormatCount(uint64(n))))
	}
	isLines := every != 0 || t.Curve
	for _, cells := range result.Rows {
		row := make([]textSpan, len(cells))
		for i, cell := range cells {
			row[i] = newCell(t.Columns[i], cell)
			isComputed := i >= t.NumKeyColumns || strings.HasSuffix(t.Columns[i], ")")
			if isComputed || isLines || req.Filter.Derived.LooksUp(t.Columns[i]) {
				// A value that the listed records do not have gets no filter.
				row[i] = textSpan{Text: row[i].Text}
			}
			if isNull(cell) {
				row[i] = textSpan{}
			}
		}
		t.Rows = append(t.Rows, row)
	}
	return t, nil
}

// curveRows returns the rows that have a place on a curve: a number as the first key, all other keys, and a value. The note
// counts the rows whose values are left out.
func curveRows(result *aggregate.Result) (rows [][]json.RawMessage, notes []string) {
	var unplaced uint64
	for _, row := range result.Rows {
		keys, values := row[:result.NumKeyColumns], row[result.NumKeyColumns:]
		if !slices.ContainsFunc(values, func(cell json.RawMessage) bool { return !isNull(cell) }) {
			continue
		}
		if startsWithNumber(keys) && !slices.ContainsFunc(keys, isNull) {
			rows = append(rows, row)
		} else {
			unplaced++
		}
	}
	if unplaced > 0 {
		notes = append(notes, fmt.Sprintf("not drawn: %s of %s %s, where a key is missing or %s is not a number",
			text.FormatCount(unplaced), text.FormatCount(uint64(len(result.Rows))),
			english.Plural(len(result.Rows), "group", "groups"), result.Columns[0]))
	}
	return rows, notes
}

func isNull(cell json.RawMessage) bool { return string(cell) == "null" }

func startsWithNumber(row []json.RawMessage) bool {
	_, isNumber := jsonline.ParseDecimal(row[0])
	return isNumber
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
