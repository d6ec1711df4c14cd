package table

import (
	"bufio"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
)

// WriteCSV writes a header and the rows.
func (t *Table) WriteCSV(w io.Writer) error {
	out, terminal := bufio.NewWriter(w), terminalWidth(w) > 0
	out.Write(AppendCSVHeader(nil, t.Columns))
	for _, row := range t.Rows {
		out.Write(AppendCSV(out.AvailableBuffer(), row, terminal))
	}
	return out.Flush()
}

// AppendCSVHeader appends a line of names.
func AppendCSVHeader(dst []byte, names []string) []byte {
	row := make([][]byte, len(names))
	for i, name := range names {
		row[i] = jsonline.AppendString(nil, name)
	}
	return AppendCSV(dst, row, false)
}

// AppendCSV appends JSON values as one record of RFC 4180, ending in LF. Text that a spreadsheet would run as a formula gets an
// apostrophe in front; for a terminal, control characters are escaped.
//
// Unlike encoding/csv it also quotes semicolons and tabs, at which some spreadsheets split, and an empty record, which readers
// would skip.
func AppendCSV[Cell ~[]byte](dst []byte, row []Cell, terminal bool) []byte {
	for i, cell := range row {
		if i > 0 {
			dst = append(dst, ',')
		}
		s := ""
		if !isNull(cell) {
			s = jsonline.Text(cell)
		}
		if isFormula(s) {
			s = "'" + s
		}
		if terminal {
			s = text.Printable(s)
		}
		if strings.ContainsAny(s, ",;\t\"\r\n") || s == "" && len(row) == 1 {
			s = `"` + strings.ReplaceAll(s, `"`, `""`) + `"`
		}
		dst = append(dst, s...)
	}
	return append(dst, '\n')
}

func isFormula(s string) bool {
	first, _ := utf8.DecodeRuneInString(strings.TrimLeftFunc(s, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }))
	negative := strings.HasPrefix(s, "-") && isNumber(jsonline.Bytes(s))
	return strings.ContainsRune("=+-@＝＋－＠", first) && !negative || strings.HasPrefix(s, "\t") || strings.HasPrefix(s, "\r")
}
