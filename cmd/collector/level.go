package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/micro"
	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/admin/settings"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/overview"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/record"
)

func newLevelCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "level LEVELS|reset",
		Short: "Change what running workers log, for a while",
		Long: `Level sets the levels of running workers, as LOGBRAID_LEVELS does at their start, and
shows which of them have taken it. It works for every collector of this machine and
for every program that is a master; with --nats-url also from elsewhere, for a user that may
publish to PREFIX-change-levels and read the log. When the time is over each worker
takes the change back by itself; "reset" ends all changes now. Both stand in the log.`,
		Example: `  collector level debug --for 1m
  collector level etl.load=debug,etl.sql=info --worker 'w*'
  collector level reset
  collector level debug --nats-url nats://logs.example.com`,
		Args: cobra.ExactArgs(1),
	}
	var s logsSettings
	var change collector.LevelChange
	fs := c.Flags()
	fs.DurationVar(&change.For, "for", 10*time.Minute, "how long it holds")
	fs.StringSliceVar(&change.Apps, "app", nil, "applications, as `patterns`")
	fs.StringSliceVarP(&change.Workers, "worker", "w", nil, "workers, as `patterns`")
	cli.AddSettings(fs, &s)
	c.RunE = func(c *cobra.Command, args []string) error {
		s.Dir = "logs"
		if err := settings.Load(settings.Source{Flag: cli.Given(fs)}, &s).Check(); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(c.Context(), askTimeout)
		defer cancel()
		change.Levels, change.ID = args[0], wire.NewRun()
		if err := change.Validate(); err != nil {
			return &cli.Exit{Code: cli.Usage, Err: err}
		}
		if fs.Changed("nats-url") {
			return levelOverNATS(ctx, s.Consumer, change, c.OutOrStdout(), c.ErrOrStderr())
		}
		answers, err := overview.ChangeLevels(c.Context(), s.Dir, change, func(change collector.LevelChange) error {
			return status.Target{Dir: s.Dir}.ChangeLevels(ctx, change)
		})
		for _, r := range answers {
			err = cmp.Or(err, showAnswer(c.OutOrStdout(), r))
		}
		if err != nil || change.Levels == "reset" {
			return err
		}
		return answered(len(answers))
	}
	return c
}

func showAnswer(w io.Writer, r record.Record) error {
	levels, _ := r.Str("levels")
	seconds, _ := r.Float("for")
	until := r.Time.Local().Add(time.Duration(seconds * float64(time.Second)))
	_, err := fmt.Fprintf(w, "%s/%s logs %s until %s\n", status.Printable(r.App), status.Printable(r.Worker), status.Printable(levels), until.Format(time.TimeOnly))
	return err
}

func answered(workers int) error {
	if workers == 0 {
		return errors.New("no worker has answered: none runs that matches, or their user may not subscribe to PREFIX-levels. " +
			`The change holds for workers that come later; "collector level reset" ends it`)
	}
	return nil
}

// levelOverNATS asks the collectors behind a NATS server for a change, and shows which workers have taken it.
func levelOverNATS(ctx context.Context, cfg consumer.Config, change collector.LevelChange, stdout, stderr io.Writer) error {
	cfg.NATS.Name = "logbraid level"
	cfg.Filter.Loggers, cfg.Fields = []string{wire.OwnLogger}, map[string]string{"change": change.ID, "msg": "level changed"}
	cfg.Diagnostics = slog.New(slog.NewTextHandler(stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	answers, err := consumer.Start(ctx, cfg) // before a worker can answer
	if err != nil {
		return err
	}
	defer answers.Close()

	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	connected := make(chan struct{}, 1)
	nc, err := natsconn.Connect(cfg.NATS, cfg.Diagnostics, natsconn.Hooks{
		Connected: func(*nats.Conn) {
			select {
			case connected <- struct{}{}:
			default:
			}
		},
		Error: func(_ *nats.Conn, err error) { fail(err) }, // such as a missing permission
	})
	if err != nil {
		return err
	}
	defer nc.Close()
	select {
	case <-connected:
	case <-ctx.Done():
	}
	request, err := json.Marshal(change)
	if err != nil {
		return err
	}
	answer, err := nc.RequestWithContext(ctx, wire.ChangeLevelsSubject(cmp.Or(cfg.Prefix, "logs")), request)
	if err != nil {
		return fmt.Errorf("ask the collector: %w", cmp.Or(context.Cause(ctx), err))
	}
	if wrong := answer.Header.Get(micro.ErrorHeader); wrong != "" {
		return errors.New(wrong)
	}
	if change.Levels == "reset" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, overview.AnswerTime)
	defer cancel()
	n := 0
	for r, err := range answers.Records(ctx) {
		if err != nil {
			continue // something else was missed
		}
		n++
		if err := showAnswer(stdout, r); err != nil {
			return err
		}
	}
	return answered(n)
}
