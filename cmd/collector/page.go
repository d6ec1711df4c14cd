package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/admin/settings"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/page"
)

func newPageCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "page",
		Short: "Print the address of a collector's status page, with its token",
		Long: `Page prints the URL at which the collector of a log directory last served its
status page. The token is kept in the directory and survives restarts.`,
		Example: `  collector page --dir /var/log/etl
  collector page --host logs.example.com:8080`,
		Args: cobra.NoArgs,
	}
	s := struct {
		Dir string `envconfig:"LOGBRAID_DIR"`
	}{"logs"}
	host := c.Flags().String("host", "", "print this `HOST[:PORT]` instead, such as a container's published port")
	cli.AddSettings(c.Flags(), &s)
	c.RunE = func(c *cobra.Command, _ []string) error {
		if err := settings.Load(settings.Source{Flag: cli.Given(c.Flags())}, &s).Check(); err != nil {
			return err
		}
		url, err := page.URL(s.Dir, *host)
		if err == nil {
			_, err = fmt.Fprintln(c.OutOrStdout(), url)
		}
		return err
	}
	return c
}
