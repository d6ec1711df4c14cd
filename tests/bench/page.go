package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// The page has a part for the contestants and one for each measure that it shows, so that each can be renewed alone. It
// gets figures only: targets and comparisons with a release are for the terminal.

// writePart replaces a part of the page. A measure for which the page has none is left out.
func writePart(path, name, text string) error {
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

// WriteTo puts the contestants into the page at path, and their picture beside it.
func (t *Table) WriteTo(path string) error {
	picture := strings.TrimSuffix(path, ".md") + ".svg"
	text := fmt.Sprintf("![records per second](%s)\n\n%s", filepath.Base(picture), t.contestants())
	if bars := t.peers(); bars != nil {
		text += "\n" + pageTable("records/s", bars)
	}
	return errors.Join(writePart(path, "throughput", text), os.WriteFile(picture, []byte(t.svg()), 0o644))
}

func writeMeasure(path, name string, rounds int, bars []Bar) error {
	return writePart(path, name, pageTable(fmt.Sprintf("`-measures %s -rounds %d`", name, rounds), bars))
}

func pageTable(heading string, bars []Bar) string {
	text := "| " + heading + " | logbraid | peer | better |\n|---|---:|---|---|\n"
	for _, b := range bars {
		if b.Peer != theRelease && !strings.Contains(b.What, "release") {
			text += fmt.Sprintf("| %s | %s |\n", b.What, b.cells())
		}
	}
	return text
}
