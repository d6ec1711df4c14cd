package table

import (
	"bufio"
	"bytes"
	"cmp"
	"io"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/term"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/ui/textwidth"
)

// Widths, in characters.
const (
	maxCellWidth     = 80
	maxBarWidth      = 40
	minBarWidth      = 5
	defaultLastWidth = 30 // the default for Table.MinLastWidth
)

// TerminalWidth returns the width of the terminal w, or 0 if w is not a terminal.
func TerminalWidth(w io.Writer) int {
	f, ok := w.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return 0
	}
	width, _, _ := term.GetSize(int(f.Fd()))
	return cmp.Or(max(0, width), 80)
}

// WriteText writes aligned columns, with numbers right-aligned. On a terminal it also draws bars and truncates long cells.
func (t *Table) WriteText(w io.Writer) error { return t.writeText(w, TerminalWidth(w)) }

// IsTerminal reports whether w is a terminal.
func IsTerminal(w io.Writer) bool { return TerminalWidth(w) > 0 }

func (t *Table) writeText(w io.Writer, termWidth int) error {
	columns, free := make([][]string, len(t.Columns)), termWidth
	for i := range t.Columns {
		cells, right := t.column(i)
		for n := 0; termWidth > 0 && n < len(cells); n++ {
			cells[n] = textwidth.Truncate(cells[n], maxCellWidth, "...")
		}
		columns[i], free = cells, free-align(cells, right)-2
	}
	if termWidth > 0 && t.OptionalColumns != nil {
		columns = t.fit(columns, free+2)
	}
	if t.BarColumn > 0 && free > minBarWidth {
		if bars := t.bars(min(free-1, maxBarWidth)); bars != nil {
			bars = slices.Insert(bars, 0, "")
			align(bars, false)
			columns = slices.Insert(columns, t.BarColumn+1, bars) // beside the numbers that they draw
		}
	}
	lines := make([]string, 1+len(t.Rows))
	for _, cells := range columns {
		for n, cell := range cells {
			lines[n] += cell + "  "
		}
	}
	out := bufio.NewWriter(w)
	for _, line := range lines {
		out.WriteString(strings.TrimRight(line, " ") + "\n")
	}
	return out.Flush()
}

// fit drops and truncates aligned columns to fit the screen. free is the unused width, negative if they overflow.
func (t *Table) fit(columns [][]string, free int) [][]string {
	last := columns[len(columns)-1]
	room := textwidth.Of(last[0]) + free
	wanted := min(room-free, cmp.Or(t.MinLastWidth, defaultLastWidth))
	for _, name := range t.OptionalColumns {
		if i := slices.Index(t.Columns, name); room < wanted {
			room, columns[i] = room+textwidth.Of(columns[i][0])+2, nil
		}
	}
	if first := columns[0]; t.TruncateFirstColumn && room < wanted {
		room += textwidth.Of(first[0])
		width := max(room-wanted, len(t.Columns[0]))
		for n, cell := range first {
			first[n] = textwidth.Truncate(strings.TrimRight(cell, " "), width, "...")
		}
		room -= align(first, false)
	}
	for n, cell := range last {
		last[n] = textwidth.Truncate(strings.TrimRight(cell, " "), max(room, len(t.Columns[len(t.Columns)-1])), "...")
	}
	return columns
}

// align pads cells to one width, which it returns.
func align(cells []string, right bool) (width int) {
	for _, cell := range cells {
		width = max(width, min(textwidth.Of(cell), maxCellWidth))
	}
	for n, cell := range cells {
		cells[n] = pad(cell, width, right)
	}
	return width
}

func pad(cell string, width int, right bool) string {
	spaces := strings.Repeat(" ", max(0, width-textwidth.Of(cell)))
	if right {
		return spaces + cell
	}
	return cell + spaces
}

// column returns the heading and the cells of a column, and whether it holds numbers only.
func (t *Table) column(i int) (cells []string, numbers bool) {
	cells, numbers = append(cells, text.Printable(t.Columns[i])), true
	for _, row := range t.Rows {
		cell, isText := cellText(row[i])
		if isText {
			numbers = false
		} else if i >= t.NumKeyColumns && bytes.ContainsAny(row[i], ".eE") {
			cell = roundNumber(cell)
		}
		cells = append(cells, cell)
	}
	return cells, numbers
}

// cellText returns a JSON value as it is shown, and whether it is neither a number nor missing.
func cellText(value []byte) (cell string, isText bool) {
	switch {
	case isNull(value):
		return "-", false
	case isNumber(value):
		return string(value), false
	}
	return cmp.Or(text.Printable(jsonline.Text(value)), `""`), true
}

// roundNumber rounds a number to six significant digits, or to two decimals if its magnitude is between 1e4 and 1e15.
func roundNumber(number string) string {
	f, _ := strconv.ParseFloat(number, 64)
	if size := math.Abs(f); size >= 1e4 && size < 1e15 {
		return strconv.FormatFloat(f, 'f', 2, 64)
	}
	return strconv.FormatFloat(f, 'g', 6, 64)
}

// bars draws each row's value from a common zero: negative ones to the left, in a lighter shade.
func (t *Table) bars(width int) []string {
	values := make([]float64, len(t.Rows))
	var lowest, highest float64
	for n, row := range t.Rows {
		if f, err := strconv.ParseFloat(string(row[t.BarColumn]), 64); err == nil {
			values[n], lowest, highest = f/2, min(lowest, f/2), max(highest, f/2) // halved, so that their range cannot overflow
		}
	}
	if lowest == highest {
		return nil
	}
	length := func(f float64) int { return int(math.Ceil(f / (highest - lowest) * float64(width))) }
	bars, zero := make([]string, len(values)), length(-lowest)
	for n, f := range values {
		if f < 0 {
			bars[n] = strings.Repeat(" ", zero-length(-f)) + strings.Repeat("░", length(-f))
		} else {
			bars[n] = strings.Repeat(" ", zero) + strings.Repeat("█", length(f))
		}
	}
	return bars
}
