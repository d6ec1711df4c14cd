package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/admin/problem"
	"github.com/logbraid/logbraid/internal/admin/settings"
	"github.com/logbraid/logbraid/internal/store/reader"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/pkg/consumer"
)

// logsFlags are what "logs" is asked for, as it was given.
type logsFlags struct {
	selection
	follow, json bool
	last, around int
	logsSettings
}

type logsSettings struct {
	Dir      string `envconfig:"LOGBRAID_DIR"`
	Consumer consumer.Config
}

func newLogsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "logs [FILE]",
		Short: "Show the log: what was written, and what is being written",
		Long: `Logs reads the JSON files of a log directory, rotated and compressed ones too. It
needs no running collector, and does not slow one down. FILE is one of several
JSON logs, such as logs/orders.jsonl; without it, app.jsonl is read. If a file is
deleted before it is read, logs says so on standard error.

With --nats-url it shows records from any machine, while they are logged. Records
that did not reach it, it counts on standard error. In stream delivery --since
shows older ones first, as far as the stream still has them.`,
		Example: `  collector logs -f
  collector logs --level warn --since 10m
  collector logs --grep 'timeout|refused' -C 3 --worker w3
  collector logs --job last --where trial=17 --json | jq .msg
  collector logs --nats-url nats://logs.example.com --logger 'etl.*'`,
		Args: cobra.MaximumNArgs(1),
	}
	var l logsFlags
	fs := c.Flags()
	fs.BoolVarP(&l.follow, "follow", "f", false, "go on with what is logged from now on")
	fs.IntVarP(&l.last, "tail", "n", 0, "the newest `number` of records only; with --follow alone 10")
	l.selection.addFlags(fs)
	fs.IntVarP(&l.around, "context", "C", 0, "show this `number` of records before and after each one, too")
	fs.BoolVar(&l.json, "json", false, "write the records as they are")
	cli.AddSettings(fs, &l.logsSettings)
	c.RunE = func(c *cobra.Command, args []string) error {
		out := newRecordOutput(c.OutOrStdout(), c.ErrOrStderr(), l.json)
		return untilInterrupted(c.Context(), c.OutOrStdout(), func(ctx context.Context) error {
			err := l.show(ctx, fs, args, out, c.ErrOrStderr())
			return errors.Join(err, out.flush())
		})
	}
	return c
}

func (l *logsFlags) show(ctx context.Context, fs *pflag.FlagSet, args []string, out *recordOutput, stderr io.Writer) error {
	l.Dir = "logs"
	loaded := settings.Load(settings.Source{Flag: cli.Given(fs)}, &l.logsSettings)
	var wrong problem.List
	q := l.query(&wrong, time.Now())
	q.Last, q.Around = l.last, l.around
	if q.Last < 0 || q.Around < 0 {
		wrong.Add("--tail, --context", fmt.Sprintf("%d, %d", q.Last, q.Around), "are numbers of records", "100")
	}
	path, missing := "", error(nil)
	if len(args) > 0 {
		path = args[0]
	} else {
		path, missing = reader.Find(l.Dir)
	}
	if fs.Changed("nats-url") || errors.Is(missing, reader.ErrNoLog) && l.Consumer.NATS.URL != "" && !fs.Changed("dir") {
		l.overNATS(&wrong, q)
		if err := loaded.Check(wrong.Err(), l.Consumer.Validate()); err != nil {
			return err
		}
		l.Consumer.Diagnostics = slog.New(slog.NewTextHandler(stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
		return showNATS(ctx, l.Consumer, q.Grep, out, stderr)
	}
	if err := loaded.Check(wrong.Err()); err != nil {
		return err
	}
	if missing != nil {
		return missing
	}
	if q.Last == 0 && fs.Changed("tail") {
		q.Last = -1
	}
	if !l.follow || !q.Until.IsZero() && q.Until.Before(time.Now()) {
		return reader.Read(ctx, path, q, out.found)
	}
	if q.Last == 0 && q.Since.IsZero() && !q.LastJob {
		q.Last = 10
	}
	return reader.Follow(ctx, path, q, out.found, out.flush)
}

// untilInterrupted calls do until it returns, or the program is interrupted, or nobody reads its output any more. The last two
// are how such a program is meant to end.
func untilInterrupted(ctx context.Context, stdout io.Writer, do func(ctx context.Context) error) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	// A reader who has enough is an error of the write, and no more.
	signal.Ignore(syscall.SIGPIPE)
	if f, ok := stdout.(*os.File); ok {
		go func() {
			if hungUp(f) {
				stop()
			}
		}()
	}
	ended := make(chan error, 1)
	go func() { ended <- do(ctx) }()
	var err error
	select {
	case err = <-ended:
	case <-ctx.Done():
		select {
		case err = <-ended:
		case <-time.After(time.Second): // the terminal was stopped with Ctrl-S
		}
	}
	if errors.Is(err, syscall.EPIPE) || ctx.Err() != nil && errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}
