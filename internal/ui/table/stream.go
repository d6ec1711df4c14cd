package table

import (
	"bytes"

	"github.com/charmbracelet/x/ansi"

	"github.com/logbraid/logbraid/internal/format/text"
)

// A Stream aligns rows of JSON values that are written before all rows are known. A column widens when a value needs it.
// Nothing is truncated or rounded.
type Stream struct {
	columns []streamColumn
	begun   bool // the headings are written
}

type streamColumn struct {
	heading, cell string // cell belongs to the last row measured
	width         int
	hasText       bool
}

// NewStream returns a stream with these headings.
func NewStream(headings []string) *Stream {
	s := new(Stream)
	for _, heading := range headings {
		heading = text.Printable(heading)
		s.columns = append(s.columns, streamColumn{heading: heading, width: ansi.StringWidth(heading)})
	}
	return s
}

// Measure widens the columns for a row that will be written later. A very long value shifts only its own row.
func (s *Stream) Measure(row [][]byte) {
	for i, value := range row {
		c := &s.columns[i]
		cell, isText := cellText(value)
		c.cell, c.hasText = cell, c.hasText || isText
		if width := ansi.StringWidth(cell); width <= maxCell {
			c.width = max(c.width, width)
		}
	}
}

// Append appends a row's line to dst. The first call appends the headings before it.
func (s *Stream) Append(dst []byte, row [][]byte) []byte {
	s.Measure(row)
	if !s.begun {
		s.begun = true
		dst = s.appendLine(dst, func(c streamColumn) string { return c.heading })
	}
	return s.appendLine(dst, func(c streamColumn) string { return c.cell })
}

func (s *Stream) appendLine(dst []byte, cell func(streamColumn) string) []byte {
	for _, c := range s.columns {
		dst = append(append(dst, pad(cell(c), c.width, !c.hasText)...), "  "...)
	}
	return append(bytes.TrimRight(dst, " "), '\n')
}
