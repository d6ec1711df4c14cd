package pymodule

import (
	"context"
	"errors"
	"fmt"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/record"
)

// A recordWriter turns what a consumer yields into lines of output.
type recordWriter struct {
	out     *lineWriter
	columns *projection
	withJob func(line []byte) ([]byte, error)
}

// write writes the record, or readErr if that is a gap. It returns any other readErr. It calls begin before it
// writes, so that a line whose write fails still counts as one that needs an acknowledgement.
func (w *recordWriter) write(rec record.Record, readErr error, begin func()) error {
	if gap, ok := errors.AsType[*consumer.Gap](readErr); ok {
		begin()
		w.out.writeNote("gap", gap.Error())
		return nil
	} else if readErr != nil {
		return readErr
	}
	line, err := w.withJob(rec.Line)
	if err != nil {
		return err
	}
	begin()
	return w.out.writeLine(w.columns.project(line))
}

func (w *recordWriter) reportMissingColumns() {
	for _, name := range w.columns.missingNames() {
		w.out.writeNote("hint", fmt.Sprintf("none of the records has the column %q", name))
	}
}

// jobFieldAdder returns a function that adds logbraid_job to a line, if that is one of the columns. It opens the log at the first line,
// since a follower may start before the log exists.
func jobFieldAdder(ctx context.Context, dirs []string, columns []string) func(line []byte) ([]byte, error) {
	f := filter.Filter{}.WithOutputFields(columns...)
	var log *reader.Log
	var extended []byte
	return func(line []byte) (_ []byte, err error) {
		if !f.OutputsJob() {
			return line, nil
		}
		if f.JobOf == nil {
			log, err = reader.Open(dirs...)
			if err != nil {
				return nil, err
			}
			f, err = log.AttachJobResolver(ctx, f)
			if err != nil {
				return nil, err
			}
		}
		extended = f.JobOf.AppendWithJob(extended[:0], line)
		return extended, log.Err()
	}
}

// A projection reduces records to some of their fields. Without names it leaves them whole.
type projection struct {
	names  []string
	picker *jsonline.Picker
	found  []bool // parallel to names: whether any record had the field
	row    []byte // the last result of project
}

func newProjection(names []string) *projection {
	return &projection{names: names, picker: jsonline.NewPicker(names...), found: make([]bool, len(names))}
}

// project returns a JSON object with a member for each name, null if the record lacks it. The result is valid until the next
// call.
func (p *projection) project(line []byte) []byte {
	if len(p.names) == 0 {
		return line
	}
	p.picker.Pick(line) // the consumer has validated it
	p.row = append(p.row[:0], '{')
	for i, value := range p.picker.Values {
		p.row = append(jsonline.AppendString(p.row, p.names[i]), ':')
		if value == nil {
			p.row = append(p.row, "null,"...)
			continue
		}
		p.found[i] = true
		p.row = append(append(p.row, value...), ',')
	}
	p.row[len(p.row)-1] = '}'
	return p.row
}

// missingNames returns the names that no record had, if there was any record.
func (p *projection) missingNames() (names []string) {
	for i, name := range p.names {
		if p.row != nil && !p.found[i] {
			names = append(names, name)
		}
	}
	return names
}
