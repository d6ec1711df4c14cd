package main

import (
	"errors"
	"os"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/logbraid/logbraid/internal/admin/settings"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/top"
)

func newTopCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "top",
		Short: "Watch a running log in the terminal: workers, rates, what goes wrong",
		Long: `Top shows whether every record arrives, who logs how much, and what goes wrong. It
works for every collector of this machine and for every program that is a master:
name its log directory.

Keys: r, e, n sort the workers by records/s, errors, name; / finds workers; up and
down choose one, enter shows its log. There e goes to the error before, n to the
next, f to the live log, and escape back. q ends it.`,
		Example: `  collector top
  collector top --dir /var/log/etl`,
		Args: cobra.NoArgs,
	}
	type topSettings struct {
		Dir string `envconfig:"LOGBRAID_DIR"`
	}
	cli.AddSettings(c.Flags(), new(topSettings))
	c.RunE = func(c *cobra.Command, _ []string) error {
		s := topSettings{Dir: "logs"}
		if err := settings.Load(settings.Source{Flag: cli.Given(c.Flags())}, &s).Check(); err != nil {
			return err
		}
		if !term.IsTerminal(int(os.Stdout.Fd())) {
			return errors.New("top needs a terminal; \"collector stats\" prints the same numbers once")
		}
		return top.Run(c.Context(), s.Dir)
	}
	return c
}
