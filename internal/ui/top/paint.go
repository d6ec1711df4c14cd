package top

import (
	"strings"

	"github.com/gdamore/tcell/v3"
	"github.com/gdamore/tcell/v3/color"
	"github.com/rivo/uniseg"
)

// Lines carry their styles as SGR escape sequences, since that is how record.AppendText colours a record.
const (
	bold, dim, red, green, yellow, reverse, reset = "\x1b[1m", "\x1b[2m", "\x1b[31m", "\x1b[32m", "\x1b[33m", "\x1b[7m", "\x1b[0m"
)

// paint shows lines on the terminal, from the top. A line that is too long ends in an ellipsis.
func paint(terminal tcell.Screen, lines []string) {
	terminal.Clear()
	for y, line := range lines {
		paintLine(terminal, y, line)
	}
	terminal.Show()
}

func paintLine(terminal tcell.Screen, y int, line string) {
	width, _ := terminal.Size()
	hasColors := terminal.Colors() > 0 // without them, as under NO_COLOR, tcell would show dark colours as reverse video
	style := tcell.StyleDefault
	x, previousX := 0, 0
	for line != "" {
		if sequence, ok := strings.CutPrefix(line, "\x1b["); ok {
			var codes string
			codes, line, _ = strings.Cut(sequence, "m")
			style = applySGR(style, codes, hasColors)
			continue
		}
		// tcell's own clusters join Indic conjuncts, which terminals such as tmux draw wider than tcell expects.
		cluster, rest, columns, _ := uniseg.FirstGraphemeClusterInString(line, -1)
		line = rest
		switch {
		case columns == 0: // tcell would pass a control character on to the terminal
		case x+columns <= width:
			_, columns = terminal.Put(x, y, cluster, style) // the next cell is where tcell expects it
			previousX = x
			x += columns
		case x < width:
			terminal.Put(x, y, "…", style)
			return
		default:
			_, style, _ = terminal.Get(previousX, y)
			terminal.Put(previousX, y, "…", style)
			return
		}
	}
}

// applySGR returns style as changed by the parameters of one SGR sequence, such as "1;31".
func applySGR(style tcell.Style, codes string, hasColors bool) tcell.Style {
	for code := range strings.SplitSeq(codes, ";") {
		switch code {
		case "0":
			style = tcell.StyleDefault
		case "1":
			style = style.Bold(true)
		case "2":
			style = style.Dim(true)
		case "7":
			style = style.Reverse(true)
		case "30", "31", "32", "33", "34", "35", "36", "37":
			if hasColors {
				style = style.Foreground(color.PaletteColor(int(code[1] - '0')))
			}
		}
	}
	return style
}
