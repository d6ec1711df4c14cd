// Package table writes rows of JSON values as aligned text, CSV or JSON.
package table

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"

	"github.com/logbraid/logbraid/internal/format/csvline"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/ui/textwidth"
)

// A Table has a value for each column in each row.
type Table struct {
	Columns       []string
	Rows          [][]json.RawMessage
	NumKeyColumns int // how many leading columns are keys; their numbers are never rounded
	BarColumn     int // the column to draw as a bar chart on a terminal; 0 for none
	// OptionalColumns columns are dropped, in this order, until the last column has enough room on the terminal. The last column is
	// then truncated to fit.
	OptionalColumns     []string
	MinLastWidth        int  // the width that the last column should keep; 0 means 30
	TruncateFirstColumn bool // also truncate the first column if there is still too little room
}

// Add appends a row. Each value is encoded as JSON.
func (t *Table) Add(values ...any) {
	row := make([]json.RawMessage, len(values))
	for i, v := range values {
		row[i], _ = json.Marshal(v) // on an error the cell stays empty
	}
	t.Rows = append(t.Rows, row)
}

// WriteJSON writes an array with an object for each row, its keys in the order of the columns.
func (t *Table) WriteJSON(w io.Writer) error {
	out := bufio.NewWriter(w)
	out.WriteString("[")
	for n, row := range t.Rows {
		line := append(out.AvailableBuffer(), "\n  {"...)
		for i, cell := range row {
			if i > 0 {
				line = append(line, ", "...)
			}
			line = append(append(jsonline.AppendString(line, t.Columns[i]), ": "...), cell...)
		}
		out.Write(line)
		if n < len(t.Rows)-1 {
			out.WriteString("},")
		} else {
			out.WriteString("}\n")
		}
	}
	out.WriteString("]\n")
	return out.Flush()
}

func isNull(cell []byte) bool { return len(cell) == 0 || string(cell) == "null" }

func isNumber(text []byte) bool {
	_, ok := jsonline.ParseDecimal(text)
	return ok
}

// WriteCSV writes a header and the rows.
func (t *Table) WriteCSV(w io.Writer) error {
	out, terminal := bufio.NewWriter(w), TerminalWidth(w) > 0
	out.Write(csvline.AppendHeader(nil, t.Columns))
	for _, row := range t.Rows {
		out.Write(csvline.Append(out.AvailableBuffer(), row, terminal))
	}
	return out.Flush()
}

// A RowAligner aligns rows of JSON values that are written before all rows are known. A column widens when a value needs it.
// Nothing is truncated or rounded.
type RowAligner struct {
	columns     []alignedColumn
	wroteHeader bool // the headings are written
}

type alignedColumn struct {
	heading, cell string // cell belongs to the last row measured
	width         int
	hasText       bool
}

// NewRowAligner returns an aligner with these headings.
func NewRowAligner(headings []string) *RowAligner {
	s := new(RowAligner)
	for _, heading := range headings {
		heading = text.Printable(heading)
		s.columns = append(s.columns, alignedColumn{heading: heading, width: textwidth.Of(heading)})
	}
	return s
}

// Measure widens the columns for a row that will be written later. A very long value shifts only its own row.
func (a *RowAligner) Measure(row [][]byte) {
	for i, value := range row {
		c := &a.columns[i]
		cell, isText := cellText(value)
		c.cell, c.hasText = cell, c.hasText || isText
		if width := textwidth.Of(cell); width <= maxCellWidth {
			c.width = max(c.width, width)
		}
	}
}

// Append appends a row's line to dst. The first call appends the headings before it.
func (a *RowAligner) Append(dst []byte, row [][]byte) []byte {
	a.Measure(row)
	if !a.wroteHeader {
		a.wroteHeader = true
		dst = a.appendLine(dst, func(c alignedColumn) string { return c.heading })
	}
	return a.appendLine(dst, func(c alignedColumn) string { return c.cell })
}

func (a *RowAligner) appendLine(dst []byte, cell func(alignedColumn) string) []byte {
	for _, c := range a.columns {
		dst = append(append(dst, pad(cell(c), c.width, !c.hasText)...), "  "...)
	}
	return append(bytes.TrimRight(dst, " "), '\n')
}
