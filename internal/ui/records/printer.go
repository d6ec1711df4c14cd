// Package records prints records for the commands: as text, JSON or CSV.
package records

import (
	"bufio"
	"fmt"
	"hash/fnv"
	"io"
	"os"

	"golang.org/x/term"

	"github.com/logbraid/logbraid/internal/base/platform"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/format/csvline"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Printer writes records for people, or as they are.
type Printer struct {
	w        *bufio.Writer
	stderr   io.Writer
	terminal bool
	json     bool
	color    bool
	text     []byte    // of one record
	apps     *appNames // nil: text never names them

	extraction *filter.Extraction
	extended   []byte

	// Of CSV.
	columns []string
	cells   *jsonline.Picker
	filled  []bool
}

// NewPrinter writes records to w and notes to stderr. Only a terminal gets colour.
func NewPrinter(w, stderr io.Writer, json, color bool) *Printer {
	o := &Printer{w: bufio.NewWriterSize(w, 64<<10), stderr: stderr, json: json}
	if f, ok := w.(*os.File); ok {
		o.terminal = term.IsTerminal(int(f.Fd()))
		o.color = color && platform.EnableEscapes(f.Fd())
	}
	return o
}

// Write puts other text between the records.
func (o *Printer) Write(p []byte) (int, error) {
	o.release()
	return o.w.Write(p)
}

// Notes writes to stderr, behind the records so far.
func (o *Printer) Notes(notes ...string) error {
	err := o.Flush()
	for _, note := range notes {
		fmt.Fprintln(o.stderr, program.Name()+":", note)
	}
	return err
}

// Flush writes what is buffered.
func (o *Printer) Flush() error {
	o.release()
	if err := o.w.Flush(); err != nil {
		return fmt.Errorf("write records: %w", err)
	}
	return nil
}

// Found writes what a query has found, as grep does: with a line between records that do not follow each other.
func (o *Printer) Found(f reader.Found) error {
	if f.Missed != "" {
		return o.Notes(f.Missed)
	}
	if f.Apart && !o.json && o.columns == nil {
		if held, _ := o.hold(nil); !held {
			_ = o.writeText(nil) // the record meets the error
		}
	}
	return o.record(f.Line)
}

// UseCSV has records written as CSV with these columns, if there are any, and writes the header.
func (o *Printer) UseCSV(columns []string) {
	if o.columns, o.cells, o.filled = columns, jsonline.NewPicker(columns...), make([]bool, len(columns)); columns != nil {
		o.w.Write(csvline.AppendHeader(nil, columns))
	}
}

// EmptyColumns returns those that no record had.
func (o *Printer) EmptyColumns() (names []string) {
	for i, name := range o.columns {
		if !o.filled[i] {
			names = append(names, name)
		}
	}
	return names
}

// UseExtraction has records written with the fields that x makes, unless it is nil.
func (o *Printer) UseExtraction(x *filter.Extraction) { o.extraction = x }

// Extended returns a line with those fields. It is valid until the next record.
func (o *Printer) Extended(line []byte) []byte {
	if o.extraction == nil {
		return line
	}
	o.extended = o.extraction.Append(o.extended[:0], line)
	return o.extended
}

func (o *Printer) record(line []byte) error {
	line = o.Extended(line)
	held, late := o.hold(line)
	if held {
		return nil
	}
	if late {
		if err := o.Notes(fmt.Sprintf("records below show their app; those above are from %s", text.Printable(o.apps.first))); err != nil {
			return err
		}
	}
	var err error
	switch {
	case o.columns != nil:
		o.cells.Pick(line)
		for i, cell := range o.cells.Values {
			o.filled[i] = o.filled[i] || cell != nil
		}
		o.text = csvline.Append(o.text[:0], o.cells.Values, o.terminal)
		_, err = o.w.Write(o.text)
	case o.json:
		o.text = append(append(o.text[:0], line...), '\n')
		_, err = o.w.Write(o.text)
	default:
		err = o.writeText(line)
	}
	if err != nil || !o.terminal {
		return err
	}
	return o.Flush() // the search for the next one may take long
}

// writeText writes a record for people, or for an empty line the separator between two.
func (o *Printer) writeText(line []byte) error {
	if len(line) == 0 {
		_, err := o.w.WriteString("--\n")
		return err
	}
	options := record.TextOptions{Color: o.color, Stack: true}
	if several := o.apps != nil && o.apps.several; several || o.color {
		tail, _ := jsonline.ScanTail(line)
		options.App = several && string(tail.App) != layout.OwnApp
		if o.color {
			options.Worker = workerColor(tail.App, tail.Worker)
		}
	}
	o.text = record.AppendText(o.text[:0], line, options)
	_, err := o.w.Write(o.text)
	return err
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
