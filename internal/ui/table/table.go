// Package table writes rows of JSON values: as aligned text for people, as CSV, or as JSON.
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
	Keys    int // so many columns name the row; their numbers are never rounded
	Bar     int // the column that a terminal gets bars for; 0: none
	// Optional columns are left out, in this order, while a terminal has too little room for the last column. That is then cut to fit.
	Optional []string
	MinLast  int  // the room that the last column should keep; 0: 30
	CutFirst bool // the first column is cut too, if there is still too little
}

// Add appends a row of strings, numbers and the like.
func (t *Table) Add(values ...any) {
	row := make([]json.RawMessage, len(values))
	for i, v := range values {
		row[i], _ = json.Marshal(v) // or else the cell is empty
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
		if out.Write(line); n < len(t.Rows)-1 {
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
