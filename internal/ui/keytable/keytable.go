// Package keytable lays out the result of "logbraid table" for people. The demo shows such a table too.
package keytable

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/aggregate"
	"github.com/logbraid/logbraid/internal/ui/table"
)

// minErrorWidth is how much of the last error's text is worth more than the program's columns.
const minErrorWidth = 24

// ForText returns a table with short headings and times. If width is not 0, the table fits a terminal of that width, and omitted
// has the headings of the columns that it lacks. It changes the rows of r.
func ForText(r *aggregate.Result, spec aggregate.TableSpec, width int) (t *table.Table, omitted []string) {
	t = &table.Table{Rows: r.Rows, NumKeyColumns: r.NumKeyColumns, MinLastWidth: minErrorWidth}
	ranks := map[int]rank{}
	var wanted []int
	for i, column := range r.Columns {
		heading := aggregate.Heading(column, r.Columns)
		t.Columns = append(t.Columns, heading)
		ranks[i] = rankOf(r, i)
		if slices.Contains([]string{spec.Sort, spec.Per}, column) || slices.Contains([]string{spec.Sort, spec.Per}, heading) {
			ranks[i] = min(ranks[i], asked)
		} else if len(spec.Columns) > 0 {
			ranks[i] = min(ranks[i], failure)
		}
		if ranks[i] != empty {
			wanted = append(wanted, i)
		}
	}
	if start := slices.Index(r.Columns, aggregate.StartColumn); start >= 0 {
		for _, row := range t.Rows {
			row[start] = withoutFraction(row[start])
		}
	}
	slices.SortStableFunc(wanted, func(a, b int) int { return int(ranks[a] - ranks[b]) })
	return t, t.KeepFitting(wanted, width)
}

// A rank orders the columns by how much they are worth on a narrow terminal.
type rank int

const (
	key     rank = iota
	asked        // it sorts or limits the rows
	failure      // it shows that a row has errors
	field        // the program's
	detail       // the rest of logbraid's
	empty        // one of logbraid's that no row has a value for, such as the job in another program's file
)

func rankOf(r *aggregate.Result, column int) rank {
	allAre := func(value string) bool {
		return !slices.ContainsFunc(r.Rows, func(row []json.RawMessage) bool { return string(row[column]) != value })
	}
	switch name := r.Columns[column]; name {
	case aggregate.JobColumn, aggregate.LastErrorColumn:
		if allAre("null") {
			return empty
		} else if name == aggregate.LastErrorColumn {
			return failure
		} else if allAre(string(r.Rows[0][column])) {
			return detail
		}
	case aggregate.ErrorsColumn:
		if !allAre("0") {
			return failure
		}
		return detail
	case aggregate.StartColumn, aggregate.DurationColumn, aggregate.RecordsColumn:
		return detail
	}
	if column < r.NumKeyColumns {
		return key
	}
	return field
}

// withoutFraction cuts a record's time to whole seconds.
func withoutFraction(cell json.RawMessage) json.RawMessage {
	seconds, rest, _ := strings.Cut(jsonline.Text(cell), ".")
	return jsonline.AppendString(nil, seconds+strings.TrimLeft(rest, "0123456789"))
}
