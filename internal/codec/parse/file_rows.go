package parse

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// "logbraid query --json" writes one array, with each row on a line of its own. A FileParser makes a record of each row, so that
// queries chain. The columns keep their names: a row of "--by worker" has that worker, and a column "event" is not the message.

// rowStart is how each row begins. An object that is not indented is a record of a program, even if the program's log is one array.
const rowStart = "  {"

// A rowsState says where a FileParser is in such a text. Only a text that begins with an array has rows, and only within its arrays.
type rowsState uint8

const (
	rowsUndecided rowsState = iota // the text has had only brackets
	rowsInArray
	rowsAfterArray // another array may follow
	rowsAbsent
)

// MayBeRows reports whether a text with this beginning may be the rows of a query. A FileParser must read those from the start.
func MayBeRows(head []byte) bool {
	first, _, _ := bytes.Cut(bytes.TrimPrefix(head, []byte("\ufeff")), []byte("\n"))
	first = bytes.TrimRight(first, "\r")
	return string(first) == "[" || string(first) == "[]"
}

// HasRows reports whether the text is the rows of a query, which need no timestamps.
func (f *FileParser) HasRows() bool { return f.rows == rowsInArray || f.rows == rowsAfterArray }

// handleLine takes a line from the splitter, and passes it to the pipeline unless it belongs to an array of rows.
func (f *FileParser) handleLine(line []byte, part int) {
	if f.rows == rowsAbsent || part > 0 || !f.takeLineOfRows(line) {
		f.releaseBrackets()
		f.pipeline.handleLine(line, part)
	}
}

// releaseBrackets treats the held lines as text, since no row has followed them. A program may have printed an empty list.
func (f *FileParser) releaseBrackets() {
	for _, line := range f.brackets {
		f.pipeline.handleLine([]byte(line), 0)
	}
	f.brackets = nil
	if f.rows == rowsUndecided {
		f.rows = rowsAbsent
	}
}

// endRows is for the end of the text. Empty arrays there are results without rows.
func (f *FileParser) endRows() {
	if len(f.brackets) > 0 && !f.hasOpeningBracket() {
		f.rows, f.brackets = rowsAfterArray, nil
	}
	f.releaseBrackets()
}

func (f *FileParser) hasOpeningBracket() bool {
	return len(f.brackets) > 0 && f.brackets[len(f.brackets)-1] == "["
}

// takeLineOfRows reports whether a line may be a bracket of an array or is a row, and emits the row.
func (f *FileParser) takeLineOfRows(line []byte) bool {
	switch {
	case f.rows == rowsInArray && string(line) == "]":
		f.rows = rowsAfterArray
		return true
	case f.rows == rowsInArray, f.hasOpeningBracket():
		return hasPrefix(line, rowStart) && f.emitRow(line)
	case string(line) == "[", string(line) == "[]":
		f.brackets = append(f.brackets, string(line))
		return true
	}
	return false
}

// emitRow emits a line as a record, and reports whether it is a row.
func (f *FileParser) emitRow(line []byte) bool {
	// If the row has a time, that replaces this one. A null cell stands for records that lacked the field.
	object := append(f.fallbackTime().UTC().AppendFormat([]byte(jsonline.HeadOpen), jsonline.TimeLayout), '"')
	isRow := jsonline.ScanObject(bytes.TrimSuffix(line, []byte(",")), func(key, value []byte) {
		if string(value) != "null" {
			object = append(append(append(append(object, `,"`...), key...), `":`...), value...)
		}
	})
	if !isRow {
		return false
	}
	converted, valid := jsonline.AppendCanonical(nil, append(object, '}'))
	if !valid {
		return false
	}
	f.rows, f.brackets = rowsInArray, nil
	f.pipeline.joiner.flush()
	f.releaseUndated() // a row that waited for a timestamp would lose its identity
	f.line = converted
	f.emitPassedThrough()
	return true
}
