package main

import (
	"bufio"
	"fmt"
	"hash/fnv"
	"io"
	"os"

	"golang.org/x/term"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/store/reader"
	"github.com/logbraid/logbraid/internal/ui/table"
	"github.com/logbraid/logbraid/pkg/record"
)

// A recordOutput writes records for people, or as they are.
type recordOutput struct {
	w        *bufio.Writer
	stderr   io.Writer
	terminal bool
	json     bool
	color    bool
	text     []byte // of one record

	// Of CSV.
	columns []string
	cells   [][]byte
	filled  []bool
}

func newRecordOutput(w, stderr io.Writer, json bool) *recordOutput {
	o := &recordOutput{w: bufio.NewWriterSize(w, 64<<10), stderr: stderr, json: json}
	if f, ok := w.(*os.File); ok {
		o.terminal = term.IsTerminal(int(f.Fd()))
		o.color = o.terminal && os.Getenv("NO_COLOR") == ""
	}
	return o
}

func (o *recordOutput) flush() error {
	if err := o.w.Flush(); err != nil {
		return fmt.Errorf("write records: %w", err)
	}
	return nil
}

// found writes what a query has found, as grep does: with a line between records that do not follow each other.
func (o *recordOutput) found(f reader.Found) error {
	if f.Missed != "" {
		defer fmt.Fprintln(o.stderr, "collector:", f.Missed)
		return o.flush()
	}
	if f.Apart && !o.json && o.columns == nil {
		o.w.WriteString("--\n")
	}
	return o.record(f.Line)
}

// useCSV has records written as CSV with these columns, if there are any, and writes the header.
func (o *recordOutput) useCSV(columns []string) {
	if o.columns, o.cells, o.filled = columns, make([][]byte, len(columns)), make([]bool, len(columns)); columns != nil {
		o.w.Write(table.AppendCSVHeader(nil, columns))
	}
}

// emptyColumns returns those that no record had.
func (o *recordOutput) emptyColumns() (names []string) {
	for i, name := range o.columns {
		if !o.filled[i] {
			names = append(names, name)
		}
	}
	return names
}

func (o *recordOutput) record(line []byte) error {
	if o.columns != nil {
		jsonline.LookupAll(line, o.columns, o.cells)
		for i, cell := range o.cells {
			o.filled[i] = o.filled[i] || cell != nil
		}
		o.text = table.AppendCSV(o.text[:0], o.cells, o.terminal)
	} else if o.json {
		o.text = append(append(o.text[:0], line...), '\n')
	} else {
		options := record.TextOptions{Color: o.color, Stack: true}
		if o.color {
			tail, _ := jsonline.ScanTail(line)
			options.Worker = workerColor(tail.App, tail.Worker)
		}
		o.text = record.AppendText(o.text[:0], line, options)
	}
	if _, err := o.w.Write(o.text); err != nil || !o.terminal {
		return err
	}
	return o.flush() // the search for the next one may take long
}

// workerColors leave out those that mean a level.
var workerColors = [...]string{"\x1b[34m", "\x1b[35m", "\x1b[94m", "\x1b[95m", "\x1b[96m", "\x1b[92m", "\x1b[38;5;208m", "\x1b[38;5;141m"}

// workerColor gives a worker the same colour every time.
func workerColor(app, worker []byte) string {
	h := fnv.New32a()
	h.Write(app)
	h.Write([]byte{0})
	h.Write(worker)
	return workerColors[h.Sum32()%uint32(len(workerColors))]
}
