// Package records prints records for the commands: as text, columns, JSON or CSV.
package records

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"log/slog"
	"time"

	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/format/csvline"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/timezone"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/ui/table"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Printer writes records as text, columns, CSV or the stored JSON.
type Printer struct {
	w         *bufio.Writer
	stderr    io.Writer
	terminal  bool
	json      bool
	color     bool
	zone      *time.Location
	buf       []byte     // buffer for one record
	lookahead *lookahead // if nil, no record is held and text never names the app

	derivedFields *filter.DerivedFields
	extendedLine  []byte

	// For CSV and aligned columns.
	columns  []string
	picker   *jsonline.Picker
	hasValue []bool
	aligner  *table.RowAligner // nil for CSV
}

// Options control how records are written. The zero value gives plain text in UTC.
type Options struct {
	JSON  bool
	Color bool           // for text
	Zone  *time.Location // for text and columns; nil means UTC
}

// NewPrinter returns a Printer that writes records to w and notes to stderr.
func NewPrinter(w, stderr io.Writer, o Options) *Printer {
	return &Printer{
		w:        bufio.NewWriterSize(w, 64<<10),
		stderr:   stderr,
		terminal: table.IsTerminal(w),
		json:     o.JSON,
		color:    o.Color,
		zone:     o.Zone,
	}
}

// Write puts other text between the records.
func (o *Printer) Write(p []byte) (int, error) {
	o.flushHeld()
	return o.w.Write(p)
}

// PrintNotes flushes the records, and then writes notes to stderr.
func (o *Printer) PrintNotes(notes ...string) error {
	err := o.Flush()
	for _, note := range notes {
		fmt.Fprintln(o.stderr, program.Name()+":", note)
	}
	return err
}

// Flush writes what is buffered.
func (o *Printer) Flush() error {
	o.flushHeld()
	if err := o.w.Flush(); err != nil {
		return fmt.Errorf("write records: %w", err)
	}
	return nil
}

// PrintResult prints one result of a query. Like grep, it prints a separator line between records that are not adjacent.
func (o *Printer) PrintResult(f reader.Result) error {
	if f.Notice != "" {
		return o.PrintNotes(f.Notice)
	}
	if f.AfterGap && !o.json && o.columns == nil {
		if held, _ := o.hold(nil); !held {
			_ = o.writeText(nil) // writing the record reports the error
		}
	}
	return o.printRecord(f.Line)
}

// UseColumns restricts the output to these fields, unless columns is nil. They are aligned on a terminal, and written as CSV
// elsewhere or if csv is set.
func (o *Printer) UseColumns(columns []string, csv bool) {
	o.columns, o.picker, o.hasValue = columns, jsonline.NewPicker(columns...), make([]bool, len(columns))
	switch {
	case columns == nil:
	case o.terminal && !csv:
		o.aligner, o.lookahead = table.NewRowAligner(columns), &lookahead{holding: true}
	default:
		o.w.Write(csvline.AppendHeader(nil, columns))
	}
}

// row returns a record's values for the columns. They are valid until the next call.
func (o *Printer) row(line []byte) [][]byte {
	o.picker.Pick(line)
	for i, cell := range o.picker.Values {
		o.hasValue[i] = o.hasValue[i] || cell != nil
	}
	timezone.ConvertRow(o.columns, o.picker.Values, o.zone)
	return o.picker.Values
}

// EmptyColumns returns the columns for which no record had a value.
func (o *Printer) EmptyColumns() (names []string) {
	o.flushHeld()
	for i, name := range o.columns {
		if !o.hasValue[i] {
			names = append(names, name)
		}
	}
	return names
}

// UseDerivedFields adds the fields that x extracts to each printed record. x may be nil.
func (o *Printer) UseDerivedFields(x *filter.DerivedFields) { o.derivedFields = x }

// AddDerivedFields returns line with the extracted fields added. The result is valid until the next record.
func (o *Printer) AddDerivedFields(line []byte) []byte {
	if o.derivedFields == nil {
		return line
	}
	o.extendedLine = o.derivedFields.Append(o.extendedLine[:0], line)
	return o.extendedLine
}

func (o *Printer) printRecord(line []byte) error {
	line = o.AddDerivedFields(line)
	held, late := o.hold(line)
	if held {
		return nil
	}
	if late {
		note := fmt.Sprintf("records below show their app; those above are from %s",
			text.Printable(o.lookahead.firstApp))
		if err := o.PrintNotes(note); err != nil {
			return err
		}
	}
	var err error
	switch {
	case o.columns != nil && o.aligner == nil:
		o.buf = csvline.Append(o.buf[:0], o.row(line), o.terminal)
		_, err = o.w.Write(o.buf)
	case o.json:
		o.buf = append(append(o.buf[:0], line...), '\n')
		_, err = o.w.Write(o.buf)
	default:
		err = o.writeText(line)
	}
	if err != nil || !o.terminal {
		return err
	}
	return o.Flush() // the search for the next one may take long
}

// writeText writes a record as text. For an empty line it writes the separator.
func (o *Printer) writeText(line []byte) error {
	if len(line) == 0 {
		_, err := o.w.WriteString("--\n")
		return err
	}
	if o.aligner != nil {
		o.buf = o.aligner.Append(o.buf[:0], o.row(line))
		_, err := o.w.Write(o.buf)
		return err
	}
	options := record.TextOptions{Color: o.color, Stack: true, Zone: o.zone}
	if several := o.lookahead != nil && o.lookahead.multipleApps; several || o.color {
		tail, _ := jsonline.ScanTrailer(line)
		options.App = several && string(tail.App) != layout.OwnApp
		if o.color {
			options.Worker = workerColor(tail.App, tail.Worker)
		}
	}
	o.buf = record.AppendText(o.buf[:0], line, options)
	_, err := o.w.Write(o.buf)
	return err
}

// workerColors excludes the colours that are used for levels.
var workerColors = [...]string{"\x1b[34m", "\x1b[35m", "\x1b[94m", "\x1b[95m", "\x1b[96m", "\x1b[92m", "\x1b[38;5;208m", "\x1b[38;5;141m"}

// workerColor gives a worker the same colour every time.
func workerColor(app, worker []byte) string {
	h := fnv.New32a()
	h.Write(app)
	h.Write([]byte{0})
	h.Write(worker)
	return workerColors[h.Sum32()%uint32(len(workerColors))]
}

// PrintFromNATS prints matching records as they are published, and reports missing ones on stderr.
func (o *Printer) PrintFromNATS(ctx context.Context, cfg consumer.Config, matcher *filter.Matcher) error {
	printNote := func(format string, args ...any) { fmt.Fprintf(o.stderr, program.Name()+": "+format+"\n", args...) }
	cfg.Diagnostics = slog.New(slog.NewTextHandler(o.stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	c, err := consumer.Start(ctx, cfg)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := o.PrintNotes(filter.Warnings(matcher)...); err != nil { // notes on the filter itself, before any record
		return err
	}
	var missed, dropped uint64
	for rec, err := range c.Records(ctx) {
		var gap *consumer.Gap
		switch {
		case err == nil && !matcher.Match(rec.Line):
		case err == nil:
			if err := errors.Join(o.printRecord(rec.Line), o.Flush()); err != nil {
				return err
			}
		case errors.As(err, &gap):
			missed += gap.Missed
			dropped += gap.Dropped
			printNote("%v", err)
		default:
			return err
		}
	}
	if missed+dropped > 0 {
		printNote("in total, %d records did not reach this program and %d were dropped by their publishers", missed, dropped)
	}
	return nil
}
