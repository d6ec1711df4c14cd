package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/admin/problem"
	"github.com/logbraid/logbraid/internal/admin/settings"
	"github.com/logbraid/logbraid/internal/query/aggregate"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/reader"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/records"
	"github.com/logbraid/logbraid/pkg/consumer"
)

// logsFlags are what "logs" is asked for, as it was given.
type logsFlags struct {
	selection
	follow, json, csv bool
	columns           []string
	last, around      int
	logsSettings
}

type logsSettings struct {
	Dir      string `envconfig:"LOGBRAID_DIR"`
	Consumer consumer.Config
}

func newLogsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "logs [FILE...]",
		Short: "Show the log: what was written, and what is being written",
		Long: `Logs reads the JSON files of a log directory, rotated and compressed ones too. It
needs no running collector, and does not slow one down. FILE is one of several
JSON logs, such as logs/orders.jsonl; without it, app.jsonl is read. Several files or
directories are merged by time, each run in order and each record once. Times are
shown in UTC. Skipped lines and deleted files are reported on standard error.

With --nats-url it shows records from any machine, while they are logged. Records
that did not reach it, it counts on standard error. In stream delivery --since
shows older ones first, as far as the stream still has them.`,
		Example: `  collector logs -f
  collector logs --level warn --since 10m
  collector logs --grep 'timeout|refused' -C 3 --worker w3
  collector logs --job last --where trial=17 --json | jq .msg
  collector logs --where 'gain<=0' --csv --columns time,trial,gain
  collector logs --nats-url nats://logs.example.com --logger 'etl.*'`,
		Args: cobra.ArbitraryArgs,
	}
	var l logsFlags
	fs := c.Flags()
	fs.BoolVarP(&l.follow, "follow", "f", false, "go on with what is logged from now on")
	fs.IntVarP(&l.last, "tail", "n", 0, "the newest `number` of records only; with --follow alone 10")
	l.selection.addFlags(fs)
	fs.IntVarP(&l.around, "context", "C", 0, "show this `number` of records before and after each one, too")
	fs.BoolVar(&l.json, "json", false, "write the records as they are")
	fs.BoolVar(&l.csv, "csv", false, "write CSV with a header")
	fs.StringArrayVar(&l.columns, "columns", nil, "the `fields` for --csv (default "+defaultColumns+")")
	cli.AddSettings(fs, &l.logsSettings)
	describeDirs(fs)
	c.RunE = func(c *cobra.Command, args []string) error {
		out := newPrinter(c, l.json)
		return cli.UntilInterrupted(c.Context(), c.OutOrStdout(), func(ctx context.Context) error {
			return errors.Join(l.show(ctx, fs, args, out), out.Flush())
		})
	}
	return c
}

const defaultColumns = "time,level,logger,worker,msg,error"

// check reads the flags, and adds to wrong what is wrong with them.
func (l *logsFlags) check(fs *pflag.FlagSet, wrong *problem.List) reader.Request {
	req := l.request(wrong, time.Now())
	if req.Last, req.Around = l.last, l.around; l.last < 0 || l.around < 0 {
		wrong.Add("--tail, --context", fmt.Sprintf("%d, %d", l.last, l.around), "are numbers of records", "100")
	}
	if l.csv && l.columns == nil {
		l.columns = []string{defaultColumns}
	}
	if l.columns = aggregate.SplitNames(l.columns); slices.Contains(l.columns, "") {
		wrong.Add("--columns", "", "has an empty field name", "time,worker,gain")
	}
	if l.json && l.columns != nil {
		wrong.Add("--json", "", "cannot be combined with --csv or --columns", "")
	}
	if until := req.Filter.Until; !until.IsZero() && until.Before(time.Now()) {
		l.follow = false
	}
	switch {
	case l.last != 0:
	case fs.Changed("tail"):
		req.Last = -1
	case l.follow && req.Filter.Since.IsZero() && req.Job == "":
		req.Last = 10
	}
	return req
}

func (l *logsFlags) show(ctx context.Context, fs *pflag.FlagSet, files []string, out *records.Printer) error {
	l.Dir = "logs"
	loaded := settings.Load(settings.Source{Flag: cli.Given(fs)}, &l.logsSettings)
	var wrong problem.List
	req, named := l.check(fs, &wrong), len(files) > 0 || fs.Changed("dir")
	if len(files) == 0 {
		files = logDirs(fs, l.Dir)
	}
	log, missing := reader.Open(files...)
	if fs.Changed("nats-url") || errors.Is(missing, reader.ErrNoLog) && l.Consumer.NATS.URL != "" && !named {
		l.overNATS(&wrong, req.Filter)
		if err := loaded.Check(wrong.Err(), l.Consumer.Validate()); err != nil {
			return err
		}
		out.UseCSV(l.columns)
		return out.FromNATS(ctx, l.Consumer, filter.NewMatcher(req.Filter))
	}
	if err := loaded.Check(wrong.Err()); err != nil {
		return err
	} else if missing != nil {
		return missing
	}
	if err := out.Notes(log.Caveats()...); err != nil {
		return err
	}
	if out.UseCSV(l.columns); l.follow {
		return log.Follow(ctx, req, out.Found, out.Flush)
	}
	if err := log.Read(ctx, req, out.Found); err != nil || !fs.Changed("columns") {
		return err
	}
	notes, err := log.Explain(ctx, filter.NewHints(filter.Filter{}, out.EmptyColumns()...))
	return errors.Join(err, out.Notes(notes...))
}

func newPrinter(c *cobra.Command, json bool) *records.Printer {
	return records.NewPrinter(c.OutOrStdout(), c.ErrOrStderr(), json, os.Getenv("NO_COLOR") == "")
}
