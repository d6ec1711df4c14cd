package aggregate

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// RowID identifies a row of a table by its key columns: the job, and then the key's fields. It joins their JSON with tabs.
func RowID(key []json.RawMessage) string {
	var values []string
	for _, value := range key {
		values = append(values, string(value))
	}
	return strings.Join(values, "\t")
}

// RowFilter narrows f to the records from which a table with this key builds the row that has a [RowID].
func RowFilter(ctx context.Context, log *reader.Log, f filter.Filter, row TableRowRef) (filter.Filter, error) {
	origins := log.Origins(context.WithoutCancel(ctx)) // a reader.PagingCache keeps the filter for further requests
	t := newTable(TableSpec{Key: row.Key}, origins.Of)
	t.readsRows = log.HasRows
	values := strings.Split(row.ID, "\t")[1:]
	if len(values) != len(t.key) || slices.ContainsFunc(values, func(value string) bool { return !json.Valid([]byte(value)) }) {
		return f, errors.New("the row does not fit the table's key")
	}
	f.Expr = filter.And(f.Expr, mayBeInRow(t.key, values))
	key := []byte(row.ID + "\n")
	return f.WithMatch(func(line []byte) (inRow bool) {
		b := newTableBatch(t, f.Derived)
		b.Add(line)
		b.queue.drain(func(r *tableRecord) {
			for other := range bytes.Lines(r.keys) {
				inRow = inRow || bytes.Equal(other, key)
			}
		})
		return inRow
	}), nil
}

// A TableRowRef names one row of a table.
type TableRowRef struct {
	Key []string // as in [TableSpec]
	ID  string   // from [RowID]
}

// mayBeInRow returns an expression that spares most other records the parsing, and their transfer from a URL. It may be nil.
func mayBeInRow(fields, values []string) *filter.Expr {
	var conditions []string
	for i, field := range fields {
		conditions = append(conditions, filter.Quote(field)+"="+values[i])
	}
	if slices.ContainsFunc(values, func(value string) bool { return value[0] == '{' || value[0] == '[' }) {
		return nil
	}
	// The report of a death may have the key only in its list of tasks. If the key has no fields, there is no expression.
	expr, _ := filter.ParseExpr("level>=warn or ("+strings.Join(conditions, " ")+")", time.Time{})
	return expr
}
