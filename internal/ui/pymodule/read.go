package pymodule

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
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
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/pkg/consumer"
)

// newReadCommand returns the command that backs logbraid.read. Each line of its output is a record, ["gap", TEXT] or ["hint",
// TEXT].
//
// With --durable it waits for one byte of input after each record and gap, which acknowledges it. If the checkpoint advanced
// as soon as a line was written, it would skip lines that are still in the pipe. EOF on the input ends a durable read, even
// while it waits for records, because Windows has no signal for that.
func newReadCommand() *cobra.Command {
	c := &cobra.Command{Use: "read", Short: "Write the records of a log directory", Args: cli.NoArgs}
	var cfg consumer.Config
	var since string
	var names []string
	fs := c.Flags()
	fs.StringVar(&cfg.Dir, "dir", "logs", "the log directory")
	fs.StringVar(&cfg.FilterExpr, "filter", "", "the records to write")
	fs.BoolVar(&cfg.Follow, "follow", false, "wait for more records")
	fs.StringVar(&cfg.Durable, "durable", "", "the name of a checkpoint")
	fs.StringArrayVar(&names, "column", nil, "a field to write instead of the whole record")
	fs.StringVar(&since, "since", "", "the time of the oldest record to write")
	fs.StringVar(&cfg.Job, "job", "", "the job to read")
	fs.BoolVar(&cfg.UntilEnd, "until-end", false, "follow the job, by default the last, until it has ended")
	c.RunE = func(c *cobra.Command, _ []string) error {
		guard.Disable() // a wrong answer is worse than a crash
		if cfg.Dir == "" {
			return &cli.ExitError{Code: cli.ExitUsage, Err: errors.New("dir is empty")}
		}
		if since != "" {
			var err error
			cfg.Since, err = units.ParseTime(since, time.Now())
			if err != nil {
				return &cli.ExitError{Code: cli.ExitUsage, Err: fmt.Errorf("since=%q: %w (examples: 15m, yesterday, 2026-11-22T10:00)", since, err)}
			}
		}
		if cfg.UntilEnd {
			cfg.Follow, cfg.Job = true, cmp.Or(cfg.Job, "last")
		}
		if err := cfg.Validate(); err != nil {
			return &cli.ExitError{Code: cli.ExitUsage, Err: err}
		}
		out := bufio.NewWriterSize(c.OutOrStdout(), 64<<10)
		cfg.Diagnostics = slog.New(lineHandler{slog.LevelWarn, func(text string) { writeNote(out, "hint", text) }})
		log, err := consumer.Start(c.Context(), cfg)
		if err != nil {
			return err
		}
		err = cli.UntilInterrupted(c.Context(), c.OutOrStdout(), func(ctx context.Context) error {
			program := bufio.NewReadWriter(bufio.NewReader(c.InOrStdin()), out)
			return errors.Join(streamRecords(ctx, log, cfg, names, program), out.Flush())
		})
		// An interrupted read is abandoned after a moment, but the checkpoint must be saved however slow the disk is.
		return errors.Join(err, log.Close())
	}
	return c
}

func streamRecords(ctx context.Context, c *consumer.Consumer, cfg consumer.Config, names []string, program *bufio.ReadWriter) error {
	out, columns, withJob := program.Writer, newProjection(names), jobFieldAdder(ctx, cfg.Dir, names)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	acks := make(chan byte)
	if cfg.Durable != "" {
		go func() {
			defer cancel()
			for b := range byteChannel(program) {
				acks <- b
			}
		}()
	}
	for rec, err := range c.Records(ctx) {
		if gap, ok := errors.AsType[*consumer.Gap](err); ok {
			writeNote(out, "gap", gap.Error())
		} else if err != nil {
			return err
		} else {
			line, err := withJob(rec.Line)
			if err != nil {
				return err
			}
			_, _ = out.Write(columns.project(line)) // Flush reports the error
			_ = out.WriteByte('\n')
		}
		if cfg.Follow || cfg.Durable != "" {
			if err := out.Flush(); err != nil {
				return err
			}
		}
		if cfg.Durable == "" {
			continue
		}
		select {
		case <-acks:
		case <-ctx.Done():
			return nil
		}
	}
	for _, name := range columns.missingNames() {
		writeNote(out, "hint", fmt.Sprintf("none of the records has the column %q", name))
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

func writeNote(out io.Writer, kind, text string) {
	line, _ := json.Marshal([]string{kind, text})
	fmt.Fprintf(out, "%s\n", line)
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
func (c *projection) project(line []byte) []byte {
	if len(c.names) == 0 {
		return line
	}
	c.picker.Pick(line) // the consumer has validated it
	c.row = append(c.row[:0], '{')
	for i, value := range c.picker.Values {
		c.row = append(jsonline.AppendString(c.row, c.names[i]), ':')
		if value == nil {
			c.row = append(c.row, "null,"...)
			continue
		}
		c.found[i] = true
		c.row = append(append(c.row, value...), ',')
	}
	c.row[len(c.row)-1] = '}'
	return c.row
}

// missingNames returns the names that no record had, if there was any record.
func (c *projection) missingNames() (names []string) {
	for i, name := range c.names {
		if c.row != nil && !c.found[i] {
			names = append(names, name)
		}
	}
	return names
}
