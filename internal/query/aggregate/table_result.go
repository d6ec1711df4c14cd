package aggregate

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/codec/outcome"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/recordtext"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/timezone"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// The columns that logbraid adds to a table.
const (
	ownPrefix = wire.OwnLogger + "_"

	JobColumn       = wire.JobField
	StartColumn     = ownPrefix + "start"
	DurationColumn  = ownPrefix + "duration" // in seconds, from the row's first record to its last
	RecordsColumn   = ownPrefix + "records"
	ErrorsColumn    = ownPrefix + "errors"
	LastErrorColumn = ownPrefix + "last_error"
)

const maxErrorLength = 500

// Heading returns the name of a column for people. logbraid's columns lose their prefix, unless another column has that name.
func Heading(column string, all []string) string {
	if short := strings.TrimPrefix(column, ownPrefix); !slices.Contains(all, short) {
		return short
	}
	return column
}

// A tableColumn is a column of the result. Its cells are null where they have no value.
type tableColumn struct {
	name string
	cell func(*tableRow) json.RawMessage
}

// allColumns returns the columns in their default order. Fields that fewer records have come first, so that parameters and
// results precede the fields of inner loops.
func (t *table) allColumns() (columns []tableColumn) {
	for i, name := range slices.Concat([]string{JobColumn}, t.key) {
		columns = append(columns, tableColumn{name, func(r *tableRow) json.RawMessage { return r.key[i] }})
	}
	rarestFirst := func(a, b *tableField) int {
		return cmp.Or(cmp.Compare(a.records, b.records), cmp.Compare(a.number, b.number))
	}
	for _, f := range slices.SortedFunc(slices.Values(t.columns), rarestFirst) {
		columns = append(columns, tableColumn{f.name, func(r *tableRow) json.RawMessage { return r.cell(f).result() }})
	}
	return append(columns,
		tableColumn{StartColumn, func(r *tableRow) json.RawMessage { return jsonline.AppendQuoted(nil, r.start[:]) }},
		tableColumn{DurationColumn, func(r *tableRow) json.RawMessage { return secondsBetween(r.start[:], r.end[:]) }},
		tableColumn{RecordsColumn, func(r *tableRow) json.RawMessage { return strconv.AppendUint(nil, r.records, 10) }},
		tableColumn{ErrorsColumn, func(r *tableRow) json.RawMessage { return strconv.AppendUint(nil, r.errors, 10) }},
		tableColumn{LastErrorColumn, func(r *tableRow) json.RawMessage { return errorText(r.lastError.raw) }},
	)
}

var ownColumns = []string{JobColumn, StartColumn, DurationColumn, RecordsColumn, ErrorsColumn, LastErrorColumn}

func (r *tableRow) cell(f *tableField) *cell {
	if f.column < len(r.cells) {
		return &r.cells[f.column]
	}
	return new(cell)
}

// errorText returns the message of an error record with its cause, or null if line is nil.
func errorText(line []byte) json.RawMessage {
	if line == nil {
		return json.RawMessage(null)
	}
	r, _ := record.Parse(line) // the batch has validated it
	if shown, shortened := recordtext.AppendShownMessage(nil, line); shortened {
		r.Msg = string(shown)
	}
	ending := outcome.Of(&r)
	cause := cmp.Or(r.Error, ending.Signal)
	if cause == "" && ending.ExitStatus != nil {
		cause = fmt.Sprint("exit status ", *ending.ExitStatus)
	}
	if !strings.Contains(r.Msg, cause) {
		r.Msg = strings.TrimPrefix(r.Msg+": "+cause, ": ")
	}
	return jsonline.AppendString(nil, text.ClipMiddle(r.Msg, maxErrorLength))
}

// isKnown reports whether a name is a field of the log, or stands for one of logbraid's columns.
func (t *table) isKnown(name string) bool {
	return t.fields[name] != nil || slices.Contains(ownColumns, name) || slices.Contains(ownColumns, ownPrefix+name)
}

// findColumn returns the column with a name or heading. If there is none, it returns one without values.
func findColumn(columns []tableColumn, name string) tableColumn {
	for _, full := range []string{name, ownPrefix + name} {
		if i := slices.IndexFunc(columns, func(c tableColumn) bool { return c.name == full }); i >= 0 {
			return columns[i]
		}
	}
	return tableColumn{name, func(*tableRow) json.RawMessage { return json.RawMessage(null) }}
}

func namesOf(columns []tableColumn) (names []string) {
	for _, c := range columns {
		names = append(names, c.name)
	}
	return names
}

// result builds the Result, without its notes.
func (t *table) result() (*Result, error) {
	t.rows = slices.DeleteFunc(t.rows, func(r *tableRow) bool { return r.records == 0 }) // deleted between the two scans
	all := t.allColumns()
	var problems problem.List
	for _, flag := range [][2]string{{"--sort", t.Sort}, {"--per", t.Per}} {
		if name := flag[1]; name != "" && len(t.rows) > 0 && !t.isKnown(name) {
			problems.Add(flag[0], name, notAmong(namesOf(all)), "")
		}
	}
	if len(problems) > 0 {
		return nil, problems
	}
	shown, numKeys := t.shownColumns(all)
	r := &Result{Columns: namesOf(shown), NumKeyColumns: numKeys, Rows: [][]json.RawMessage{}}
	for _, row := range keepFirst(t.sortedRows(findColumn(all, t.Sort)), t.Limit, findColumn(all, t.Per).cell) {
		cells := make([]json.RawMessage, len(shown))
		for i, c := range shown {
			cells[i] = c.cell(row)
			if c.name == StartColumn || c.name == "time" {
				cells[i] = timezone.ConvertJSON(cells[i], t.Zone)
			}
		}
		r.Rows = append(r.Rows, cells)
	}
	return r, nil
}

// shownColumns returns the columns of the result, and how many at their front identify a row.
func (t *table) shownColumns(all []tableColumn) (shown []tableColumn, numKeys int) {
	keys := namesOf(all[:1+len(t.key)])
	if len(t.Columns) == 0 {
		return all, len(keys)
	}
	chosen := SplitNames(t.Columns)
	unchosenKeys := slices.DeleteFunc(slices.Clone(t.key), func(name string) bool { return slices.Contains(chosen, name) })
	for _, name := range slices.Concat(unchosenKeys, chosen) {
		if c := findColumn(all, name); !slices.Contains(namesOf(shown), c.name) {
			shown = append(shown, c)
		}
	}
	for numKeys < len(shown) && slices.Contains(keys, shown[numKeys].name) {
		numKeys++
	}
	return shown, numKeys
}

// sortedRows returns the rows in the order of a column, and among equals in the order of the jobs and keys.
func (t *table) sortedRows(by tableColumn) []*tableRow {
	jobStarts := map[string][]byte{}
	for _, r := range t.rows {
		r.sortValue = sortValueOf(by.cell(r))
		if start := jobStarts[string(r.key[0])]; start == nil || bytes.Compare(r.start[:], start) < 0 {
			jobStarts[string(r.key[0])] = r.start[:]
		}
	}
	byKey := func(a, b *tableRow) int {
		if !bytes.Equal(a.key[0], b.key[0]) {
			return cmp.Or(bytes.Compare(jobStarts[string(a.key[0])], jobStarts[string(b.key[0])]), bytes.Compare(a.key[0], b.key[0]))
		}
		return slices.CompareFunc(a.key, b.key, func(x, y []byte) int { return compareCells(x, y, false) })
	}
	slices.SortFunc(t.rows, func(a, b *tableRow) int {
		x, y := a.sortValue, b.sortValue
		if order := cmp.Or(cmp.Compare(x.rank, y.rank), compareCells(x.cell, y.cell, !t.Reverse)); order != 0 {
			return order
		}
		return byKey(a, b)
	})
	if t.Reverse && t.Sort == "" {
		slices.Reverse(t.rows)
	}
	return t.rows
}

// A sortValue is a cell as it is sorted.
type sortValue struct {
	rank int // 0 for a number, and 1 for anything else: in neither direction is a trial with the score "NaN" the best
	cell []byte
}

func sortValueOf(cell []byte) sortValue {
	switch string(cell) {
	case `"+Inf"`:
		cell = []byte("1e999999")
	case `"-Inf"`:
		cell = []byte("-1e999999")
	}
	if _, isNumber := decimalOf(cell); isNumber {
		return sortValue{0, cell}
	}
	return sortValue{1, cell}
}
