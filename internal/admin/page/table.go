package page

import (
	"encoding/json"
	"net/http"
	"time"

	"github.com/logbraid/logbraid/internal/query/aggregate"
	"github.com/logbraid/logbraid/internal/query/arith"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// maxExactDigits is the length up to which JavaScript keeps every integer.
const maxExactDigits = 15

// tableResult is the response to a request for a table. It has all rows in their default order, since the page sorts them.
type tableResult struct {
	Columns       []string   `json:"columns"`
	Headings      []string   `json:"headings"`
	NumKeyColumns int        `json:"keys"`
	Rows          []tableRow `json:"rows"`
	Notes         []string   `json:"notes"`
	AsOf          time.Time  `json:"as_of"` // when the scan began; later records may be missing
}

type tableRow struct {
	ID    string `json:"id"`    // as the parameter "row", it selects the row's records
	Cells []any  `json:"cells"` // a number, a text or null
}

// tableSpec returns the table that a request names. Its parameters mean what the flags of "logbraid table" mean.
func tableSpec(r *http.Request) aggregate.TableSpec {
	v := r.URL.Query()
	return aggregate.TableSpec{
		Key:         v["table"],
		Sort:        v.Get("sort"),
		Reverse:     v.Has("reverse"),
		MaxGroups:   maxQueryGroups,
		LimitAdvice: limitAdvice("table"),
	}
}

// wholeTable computes the table for a file.
func wholeTable(r *http.Request, log *reader.Log, req reader.Request) (*aggregate.Result, error) {
	spec := tableSpec(r)
	spec.Zone = req.TimeZone
	return aggregate.RunTable(r.Context(), log, req, spec)
}

// table computes a row for each job and value of the fields in the parameter "table", as "logbraid table" does.
func table(r *http.Request, log *reader.Log, req reader.Request) (any, error) {
	began := time.Now()
	result, err := aggregate.RunTable(r.Context(), log, req, tableSpec(r))
	if err != nil {
		return nil, err
	}
	t := tableResult{
		Columns:       result.Columns,
		NumKeyColumns: result.NumKeyColumns,
		Rows:          []tableRow{},
		Notes:         append([]string{}, result.Notes...),
		AsOf:          began.UTC(),
	}
	for _, column := range result.Columns {
		t.Headings = append(t.Headings, aggregate.Heading(column, result.Columns))
	}
	for _, values := range result.Rows {
		row := tableRow{ID: aggregate.RowID(values[:result.NumKeyColumns])}
		for _, value := range values {
			row.Cells = append(row.Cells, tableCell(value))
		}
		t.Rows = append(t.Rows, row)
	}
	return t, nil
}

// tableCell returns a value for the page. A long integer, such as an ID, becomes text to keep its digits.
func tableCell(value json.RawMessage) any {
	isLongInteger := len(value) > maxExactDigits && arith.IsInteger(value)
	if isNull(value) || arith.IsNumber(value) && !isLongInteger {
		return value
	}
	return cellText(value)
}
