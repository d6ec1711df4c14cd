package commands

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/admin/page"
	"github.com/logbraid/logbraid/internal/ui/cli"
)

func newPageCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "page",
		Short: "Print the address of a collector's status page, with its token",
		Long: `Page prints the URL at which the collector of a log directory last served its
status page. On a loopback address the token changes at each start; on any other
it survives restarts.`,
		Example: `  logbraid page --dir /var/log/etl
  logbraid page --host logs.example.com:8080`,
		Args: cli.NoArgs,
	}
	host := c.Flags().String("host", "", "print this `HOST[:PORT]` instead, such as a container's published port")
	addDirFlag(c.Flags())
	c.RunE = func(c *cobra.Command, _ []string) error {
		dir, loaded := loadDir(c.Flags())
		if err := loaded.Check(); err != nil {
			return err
		}
		url, err := page.URL(dir, *host)
		if err == nil {
			_, err = fmt.Fprintln(c.OutOrStdout(), url)
		}
		return err
	}
	return c
}
