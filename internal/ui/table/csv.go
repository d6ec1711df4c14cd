package table

import (
	"bufio"
	"io"

	"github.com/logbraid/logbraid/internal/format/csvline"
)

// WriteCSV writes a header and the rows.
func (t *Table) WriteCSV(w io.Writer) error {
	out, terminal := bufio.NewWriter(w), Width(w) > 0
	out.Write(csvline.AppendHeader(nil, t.Columns))
	for _, row := range t.Rows {
		out.Write(csvline.Append(out.AvailableBuffer(), row, terminal))
	}
	return out.Flush()
}
