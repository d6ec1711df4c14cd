// Package table writes rows of JSON values as aligned text, CSV or JSON.
package table

import (
	"bufio"
	"encoding/json"
	"io"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A Table has a value for each column in each row.
type Table struct {
	Columns []string
	Rows    [][]json.RawMessage
	Keys    int // how many leading columns are keys; their numbers are never rounded
	Bar     int // the column to draw as a bar chart on a terminal; 0 for none
	// Optional columns are dropped, in this order, until the last column has enough room on the terminal. The last column is
	// then truncated to fit.
	Optional []string
	MinLast  int  // the width that the last column should keep; 0 means 30
	CutFirst bool // also truncate the first column if there is still too little room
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
