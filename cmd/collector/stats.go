package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/admin/settings"
	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/page"
)

// askTimeout bounds a question to a running collector.
const askTimeout = 5 * time.Second

func newStatsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "stats",
		Short: "Show the numbers of a running collector",
		Long: `Stats asks a running collector what it has written, per publisher and per
handler. A collector on this machine is found by its log directory; one
elsewhere is asked at the address of its status page (--http).

At every moment logged + excess = written + dropped + lost. In stream delivery it
also shows what the stream holds that is not in the log yet, and the room left.

The time from the log call to the file is that of the oldest record of each batch.
When a worker's clock is ahead of the collector's, it counts as 0.`,
		Example: `  collector stats --dir /var/log/etl
  collector stats --http 10.0.0.7:9464 --json | jq .totals`,
		Args: cobra.NoArgs,
	}
	asJSON := addJSONFlag(c.Flags())
	cli.AddSettings(c.Flags(), new(query))
	c.RunE = func(c *cobra.Command, _ []string) error {
		ctx, cancel := context.WithTimeout(c.Context(), askTimeout)
		defer cancel()
		var r status.Report
		err := ask(c.Flags(), func(t status.Target) (err error) {
			r, err = t.Stats(ctx)
			return err
		})
		if err != nil {
			return err
		}
		if *asJSON {
			return cli.WriteJSON(c.OutOrStdout(), r)
		}
		return r.WriteTable(c.OutOrStdout())
	}
	return c
}

func newHealthcheckCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "healthcheck",
		Short: "Tell by the exit code whether a collector is well",
		Long: `Healthcheck ends with 0 when the collector is connected to NATS, reads the stream
(in stream delivery) and can write, and otherwise with 1 and the reason. It finds the collector as "collector stats"
does, so that a container's health check needs no settings of its own.`,
		Example: `  HEALTHCHECK CMD ["collector", "healthcheck"]`,
		Args:    cobra.NoArgs,
	}
	cli.AddSettings(c.Flags(), new(query))
	c.RunE = func(c *cobra.Command, _ []string) error {
		ctx, cancel := context.WithTimeout(c.Context(), askTimeout)
		defer cancel()
		if err := ask(c.Flags(), func(t status.Target) error { return t.Health(ctx) }); err != nil {
			return err
		}
		_, err := fmt.Fprintln(c.OutOrStdout(), "ok")
		return err
	}
	return c
}

// query is what the commands read that ask a running collector.
type query struct {
	Dir  string `envconfig:"LOGBRAID_DIR"`
	HTTP string `envconfig:"LOGBRAID_HTTP"`
}

// ask puts a question to the collector that the settings lead to: the address
// that a flag gives, else the log directory's socket, else the address that the
// environment gives.
func ask(fs *pflag.FlagSet, question func(status.Target) error) error {
	q := query{Dir: "logs"}
	loaded := settings.Load(settings.Source{Flag: cli.Given(fs)}, &q)
	address, wrong := page.Address(q.HTTP)
	if err := loaded.Check(loaded.Unknown.Err(), wrong); err != nil {
		return err
	}
	if fs.Changed("http") && address != "" {
		return question(status.Target{Address: address})
	}
	err := question(status.Target{Dir: q.Dir})
	if errors.Is(err, status.ErrNotRunning) && address != "" {
		return question(status.Target{Address: address})
	}
	if errors.Is(err, status.ErrNotRunning) {
		return fmt.Errorf("%w; if it runs elsewhere, name its log directory with --dir, or its address with --http", err)
	}
	return err
}
