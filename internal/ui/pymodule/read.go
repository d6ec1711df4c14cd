package pymodule

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/base/guard"
	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/readahead"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/pkg/consumer"
)

// lastAcksTimeout is how long an interrupted read waits for its input to end. The module writes its last
// acknowledgements before it sends the signal, but a forked child may keep the pipe open.
const lastAcksTimeout = 250 * time.Millisecond

// readOptions are the arguments of logbraid.read.
type readOptions struct {
	consumer.Config
	overNATS bool
	since    string
	columns  []string
}

// newReadCommand returns the command that backs logbraid.read. Each line of its output is a record, ["gap", TEXT] or
// ["hint", TEXT].
//
// With --durable or --group, each byte of input acknowledges one record or gap. The output runs ahead, but the
// checkpoint does not, or it would skip lines that are still in the pipe. EOF on the input ends a durable read, because
// Windows has no signal for that. It also ends a read over NATS, even one that still waits for its server.
func newReadCommand() *cobra.Command {
	c := &cobra.Command{Use: "read", Short: "Write the records of a log", Args: cli.NoArgs}
	var o readOptions
	fs := c.Flags()
	fs.StringVar(&o.Dir, "dir", "logs", "the log directory")
	fs.BoolVar(&o.overNATS, "nats", false, "read from the server that the environment names, instead of a directory")
	fs.StringVar(&o.FilterExpr, "filter", "", "the records to write")
	fs.BoolVar(&o.Follow, "follow", false, "wait for more records")
	fs.StringVar(&o.Durable, "durable", "", "the name of a checkpoint")
	fs.StringVar(&o.StateDir, "state-dir", "", "the directory of the checkpoint")
	fs.StringVar(&o.Group, "group", "", "the name of the readers that share the records")
	fs.StringArrayVar(&o.columns, "column", nil, "a field to write instead of the whole record")
	fs.StringVar(&o.since, "since", "", "the time of the oldest record to write")
	fs.StringVar(&o.Job, "job", "", "the job to read")
	fs.BoolVar(&o.UntilEnd, "until-end", false, "follow the job, by default the last, until it has ended")
	c.RunE = func(c *cobra.Command, _ []string) error {
		guard.Disable() // a wrong answer is worse than a crash
		if err := o.completeFromEnv(); err != nil {
			return &cli.ExitError{Code: cli.ExitUsage, Err: err}
		}
		return o.read(c.Context(), c.InOrStdin(), c.OutOrStdout())
	}
	return c
}

// completeFromEnv fills in the rest of the Config and validates it. Only a read over NATS uses the environment.
func (o *readOptions) completeFromEnv() (err error) {
	if o.Dir == "" {
		return errors.New("dir is empty")
	}
	if o.since != "" {
		o.Since, err = units.ParseTime(o.since, time.Now())
		if err != nil {
			return fmt.Errorf("since=%q: %w (examples: 15m, yesterday, 2026-11-22T10:00)", o.since, err)
		}
	}
	if o.UntilEnd {
		o.Follow, o.Job = true, cmp.Or(o.Job, "last")
	}
	if o.overNATS {
		env, err := consumer.ConfigFromEnv(nil)
		if err != nil {
			return err
		}
		o.Dir, o.NATS, o.Prefix, o.Delivery, o.Stream = "", env.NATS, env.Prefix, env.Delivery, env.Stream
		expr, _ := filter.ParseExpr(o.FilterExpr, time.Now()) // Validate reports the error
		if (filter.Filter{Expr: expr}).WithOutputFields(o.columns...).UsesJob() {
			return errors.New("logbraid_job needs a log directory, and cannot be combined with url")
		}
	}
	return o.Validate()
}

func (o *readOptions) read(ctx context.Context, stdin io.Reader, stdout io.Writer) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	out := &lineWriter{out: bufio.NewWriterSize(stdout, 64<<10)}
	o.Diagnostics = slog.New(lineHandler{slog.LevelWarn, func(text string) { out.writeNote("hint", text) }})
	window := readahead.New(func() { _ = out.flush() }) // the last flush reports the error
	if o.Durable != "" || o.Group != "" {
		ctx = readahead.NewContext(ctx, window)
	} else {
		window.End() // no acknowledgements will come
	}
	if o.Durable != "" || o.overNATS {
		pause := flushDelay
		if o.overNATS {
			pause = 0 // a stream's next message waits for the acknowledgements
		}
		go func() {
			defer cancel()
			readAcks(stdin, window, pause)
		}()
	}
	log, err := consumer.Start(ctx, o.Config)
	if err != nil {
		return errors.Join(err, out.flush())
	}
	err = cli.UntilInterrupted(ctx, stdout, func(ctx context.Context) error {
		context.AfterFunc(ctx, func() { time.AfterFunc(lastAcksTimeout, window.End) })
		err := o.writeRecords(ctx, log, out, window)
		window.Wait()
		return errors.Join(err, out.flush())
	})
	// An interrupted read is abandoned after a moment, but the checkpoint must be saved however slow the disk is.
	return errors.Join(err, log.Close())
}

func (o *readOptions) writeRecords(
	ctx context.Context, log *consumer.Consumer, out *lineWriter, window *readahead.Window,
) error {
	columns, withJob := newProjection(o.columns), jobFieldAdder(ctx, o.Dir, o.columns)
	for rec, err := range log.Records(ctx) {
		if gap, ok := errors.AsType[*consumer.Gap](err); ok {
			window.Send()
			out.writeNote("gap", gap.Error())
			continue
		} else if err != nil {
			return err
		}
		line, err := withJob(rec.Line)
		if err != nil {
			return err
		}
		window.Send()
		if err := out.writeLine(columns.project(line)); err != nil {
			return err
		}
	}
	for _, name := range columns.missingNames() {
		out.writeNote("hint", fmt.Sprintf("none of the records has the column %q", name))
	}
	return nil
}

// jobFieldAdder returns a function that adds logbraid_job to a line, if that is one of the columns. It opens the log at the first line,
// since a follower may start before the log exists.
func jobFieldAdder(ctx context.Context, dir string, columns []string) func(line []byte) ([]byte, error) {
	f := filter.Filter{}.WithOutputFields(columns...)
	var extended []byte
	return func(line []byte) ([]byte, error) {
		if !f.OutputsJob() {
			return line, nil
		}
		if f.JobOf == nil {
			log, err := reader.Open(dir)
			if err != nil {
				return nil, err
			}
			f, err = log.AttachJobResolver(ctx, f)
			if err != nil {
				return nil, err
			}
		}
		extended = f.JobOf.AppendWithJob(extended[:0], line)
		return extended, nil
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
