package table

import (
	"bufio"
	"io"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/ui/textwidth"
)

// Widths of a wrapped last column, in characters.
const (
	preferredWrapWidth = 60 // preferred width
	minWrapWidth       = 20 // with less room, the column starts on its own line
)

// WriteWrapped writes rows of printable text for a terminal that is termWidth characters wide. The first row has the headings.
// The last column has messages, which are word-wrapped and never truncated, since their end often names the cause. The
// optional columns are dropped, in order, until the messages have enough room.
func WriteWrapped(w io.Writer, termWidth int, rows [][]string, optional ...string) error {
	last := len(rows[0]) - 1
	columns, room := make([][]string, last+1), termWidth
	for i := range columns {
		for _, row := range rows {
			columns[i] = append(columns[i], row[i])
		}
	}
	for _, cells := range columns[:last] {
		room -= align(cells, false) + 2
	}
	wanted := min(align(slices.Clone(columns[last]), false), preferredWrapWidth)
	for _, name := range optional {
		if i := slices.Index(rows[0], name); room < wanted {
			room, columns[i] = room+textwidth.Of(columns[i][0])+2, nil
		}
	}
	below := room < min(wanted, minWrapWidth)
	if below {
		room = termWidth - 2
	}
	out := bufio.NewWriter(w)
	for n, message := range columns[last] {
		var head string
		for _, cells := range columns[:last] {
			if cells != nil {
				head += cells[n] + "  "
			}
		}
		margin := strings.Repeat(" ", termWidth-room)
		if below {
			head = strings.TrimRight(head, " ")
			if head != "" {
				out.WriteString(head + "\n")
			}
			head = margin
		}
		for _, line := range textwidth.Wrap(message, room) {
			out.WriteString(strings.TrimRight(head+line, " ") + "\n")
			head = margin
		}
	}
	return out.Flush()
}
