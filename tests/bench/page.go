package main

import (
	"fmt"
	"os"
	"strings"
)

// The page has a section for each measure that it shows, so that each can be renewed alone. It
// gets figures only: targets and comparisons with a release are for the terminal.

// writeSection replaces a section of the page. A measure for which the page has none is left out.
func writeSection(path, name, text string) error {
	page, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	begin, end := "<!-- "+name+": written by tests/bench -->\n", "<!-- end of "+name+" -->\n"
	before, rest, _ := strings.Cut(string(page), begin)
	_, after, ok := strings.Cut(rest, end)
	if !ok {
		return nil
	}
	return os.WriteFile(path, []byte(before+begin+"\n"+text+"\n"+end+after), 0o644)
}

func writeMeasure(path, name string, rounds int, results []Result) error {
	return writeSection(path, name, pageTable(fmt.Sprintf("`-measures %s -rounds %d`", name, rounds), results))
}

// pageTable shows each figure of logbraid once: a further peer of the same figure gets a row without it.
func pageTable(heading string, results []Result) string {
	if len(results) > 0 && results[0].BySize != nil {
		return sizeTable(heading, results)
	}
	text := "| " + heading + " | logbraid | peer | better |\n|---|---:|---|---|\n"
	var last Result
	for _, b := range results {
		if b.Peer == theRelease || b.TerminalOnly || strings.Contains(b.What, "release") {
			continue
		}
		what, cells := b.What, b.cells()
		if b.What == last.What && b.Ours == last.Ours {
			what, cells = "", cells[strings.Index(cells, "|"):]
		}
		text += fmt.Sprintf("| %s | %s |\n", what, cells)
		last = b
	}
	return text
}

// sizeTable has a column for each size of the input. All results must have the same sizes.
func sizeTable(heading string, results []Result) string {
	text := "| " + heading + " |"
	for _, figure := range results[0].BySize {
		text += " " + figure.Size + " |"
	}
	text += "\n|---|" + strings.Repeat("---:|", len(results[0].BySize)) + "\n"
	for _, b := range results {
		if b.TerminalOnly {
			continue
		}
		text += "| " + b.What + " |"
		for _, figure := range b.BySize {
			text += " " + formatNumber(figure.Value) + " |"
		}
		text += "\n"
	}
	return text
}
