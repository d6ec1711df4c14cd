package aggregate

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
)

// havingColumn is the [filter.ColumnFunc] of --having. A function or formula that is not yet a column is added as a hidden one.
func (q *Query) havingColumn(name string) (key, source string, err error) {
	if i := q.column(name); i >= 0 {
		return q.columns[i], q.sourceField(i), nil
	}
	f, err := q.parseColumn(name)
	if errors.Is(err, errFunction) {
		return "", "", errors.New("neither a function nor one of the columns: " + strings.Join(q.columns[:q.shown], ", "))
	} else if err != nil {
		return "", "", err
	}
	q.add(name, f)
	return name, q.sourceField(len(q.columns) - 1), nil
}

// applyHaving returns the rows that pass.
func (q *Query) applyHaving(rows [][]json.RawMessage) (kept [][]json.RawMessage, notes []string) {
	if q.having == nil {
		return rows, nil
	}
	m := filter.NewMatcher(filter.Filter{Expr: q.having})
	kept = slices.DeleteFunc(rows, func(row []json.RawMessage) bool { return !m.MatchRow(q.object(row)) })
	return kept, filter.Warnings(m)
}

// object returns a row as a JSON object, with the time in the format of a record.
func (q *Query) object(row []json.RawMessage) (object []byte) {
	for i, cell := range row {
		if i == 0 && q.every > 0 {
			t, _ := time.Parse(time.RFC3339, jsonline.Text(cell))
			cell = jsonline.AppendString(nil, t.Format(jsonline.TimeLayout))
		}
		object = append(append(jsonline.AppendString(append(object, ','), q.columns[i]), ':'), cell...)
	}
	object[0] = '{'
	return append(object, '}')
}
