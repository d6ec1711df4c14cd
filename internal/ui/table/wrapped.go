package table

import (
	"bufio"
	"io"
	"slices"
	"strings"

	"github.com/charmbracelet/x/ansi"
)

// In characters, for a last column that is wrapped.
const (
	roomyWrapped = 60 // what it should have
	minWrapped   = 20 // with less it begins a line of its own
)

// WriteWrapped writes rows of printable text, of which the first has the headings, for a terminal of some width. The last column
// has messages: they are wrapped between words and never cut, since their end often names the cause. The optional columns are
// left out, in their order, while the messages have too little room.
func WriteWrapped(w io.Writer, screen int, rows [][]string, optional ...string) error {
	last := len(rows[0]) - 1
	columns, room := make([][]string, last+1), screen
	for i := range columns {
		for _, row := range rows {
			columns[i] = append(columns[i], row[i])
		}
	}
	for _, cells := range columns[:last] {
		room -= align(cells, false) + 2
	}
	wanted := min(align(slices.Clone(columns[last]), false), roomyWrapped)
	for _, name := range optional {
		if i := slices.Index(rows[0], name); room < wanted {
			room, columns[i] = room+ansi.StringWidth(columns[i][0])+2, nil
		}
	}
	below := room < min(wanted, minWrapped)
	if below {
		room = screen - 2
	}
	out := bufio.NewWriter(w)
	for n, message := range columns[last] {
		var head string
		for _, cells := range columns[:last] {
			if cells != nil {
				head += cells[n] + "  "
			}
		}
		margin := strings.Repeat(" ", screen-room)
		if below {
			if head = strings.TrimRight(head, " "); head != "" {
				out.WriteString(head + "\n")
			}
			head = margin
		}
		for _, line := range wrap(message, room) {
			out.WriteString(strings.TrimRight(head+line, " ") + "\n")
			head = margin
		}
	}
	return out.Flush()
}

// wrap breaks text into lines of at most a width, which all keep its indentation. Only a word that fills a line is split.
func wrap(text string, width int) (lines []string) {
	words := strings.TrimLeft(text, " ")
	indent := text[:len(text)-len(words)]
	width = max(2, width-len(indent)) // the widest character
	for ansi.StringWidth(words) > width {
		end := len(ansi.Truncate(words, width, ""))
		if space := strings.LastIndexByte(words[:end+1], ' '); space > 0 {
			end = space
		}
		lines, words = append(lines, indent+words[:end]), strings.TrimLeft(words[end:], " ")
	}
	return append(lines, indent+words)
}
