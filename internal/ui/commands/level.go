package commands

import (
	"log/slog"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/admin/control"
	"github.com/logbraid/logbraid/internal/admin/page"
	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/pkg/consumer"
)

func newLevelCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "level LEVELS|reset",
		Short: "Change the log levels of running workers temporarily",
		Long: `Level sets the levels of running workers, as LOGBRAID_LEVELS does at their start. It
lists the workers that confirmed the change and names those that have not yet. It
finds a collector or master on this machine by its log directory. With --nats-url it
reaches all collectors of that server; the user must be allowed to publish to
PREFIX-change-levels and to read the log.

Each worker reverts the change when it expires; "reset" ends all changes now. Both
are logged. A wrapped program decides itself what it prints: level can only filter
its output, unless it uses the Go publisher or the Python module.`,
		Example: `  logbraid level debug --for 1m
  logbraid level etl.load=debug,etl.sql=info --worker "w*"
  logbraid level reset
  logbraid level debug --nats-url nats://logs.example.com`,
		Args: cli.ExactArgs(1),
	}
	var change control.LevelRequest
	fs := c.Flags()
	change.For = 10 * time.Minute
	change.AckTimeout = 10 * time.Second
	fs.Var((*cli.Duration)(&change.For), "for", "how long the change lasts")
	fs.StringSliceVar(&change.Apps, "app", nil, "applications, as `patterns`")
	fs.StringSliceVarP(&change.Workers, "worker", "w", nil, "workers, as `patterns`")
	fs.Var((*cli.Duration)(&change.AckTimeout), "wait", "how long to wait for a running worker that has not answered")
	addControlFlags(fs)
	_ = fs.MarkHidden("http") // the HTTP address is read-only
	c.RunE = func(c *cobra.Command, args []string) error {
		client, err := controlClient(c)
		if err != nil {
			return err
		}
		defer client.Close()
		if client.Dir != "" {
			noteEarlierDirs(c)
		}
		change.Levels = args[0]
		if err := change.Validate(); err != nil {
			return &cli.ExitError{Code: cli.ExitUsage, Err: err}
		}
		if client.NATS != nil {
			client.NATS.Diagnostics = diagnostics.Sentences(c.ErrOrStderr(), slog.LevelWarn)
		}
		acks, err := client.ChangeLevels(c.Context(), change)
		if err != nil || change.Levels == "reset" {
			return err
		}
		return acks.Print(c.OutOrStdout(), c.ErrOrStderr())
	}
	return c
}

// controlSettings are the settings of the commands that send requests to running collectors.
type controlSettings struct {
	HTTP     string `envconfig:"LOGBRAID_HTTP"`
	Consumer consumer.Config
}

func addControlFlags(fs *pflag.FlagSet) { addDirFlag(fs, new(controlSettings)) }

// controlClient returns a client for the transport that a flag selects. The default is the log directory's socket, with the
// HTTP address from the environment as a fallback.
func controlClient(c *cobra.Command) (*control.Client, error) {
	fs := c.Flags()
	var s controlSettings
	dir, loaded := loadDirSetting(fs, &s)
	address, addressErr := page.NormalizeAddress(s.HTTP)
	var unknownErr error
	if fs.Name() == "stats" || fs.Name() == "healthcheck" {
		// Scripts run these, and a mistyped variable must not select the wrong collector.
		unknownErr = loaded.Unknown.Err()
	}
	if err := loaded.JoinProblems(unknownErr, addressErr); err != nil {
		return nil, err
	}
	switch {
	case fs.Changed("nats-url") || fs.Changed("nats-url-file"):
		noteIgnoredFlags(c, "the request goes over NATS", "dir", "http")
		s.Consumer.NATS.Join, s.Consumer.NATS.JoinFile = "", "" // an exported token is for workers
		return &control.Client{NATS: &s.Consumer}, nil
	case fs.Changed("http") && address != "":
		noteIgnoredFlags(c, "the request goes to --http", append(natsFlags(), "dir")...)
		return &control.Client{HTTPAddress: address}, nil
	}
	noteIgnoredFlags(c, "it needs --nats-url", natsFlags()...)
	return &control.Client{Dir: dir, HTTPAddress: address}, nil
}
