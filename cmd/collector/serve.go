package main

import (
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/admin/settings"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/page"
)

func newServeCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "serve",
		Short: "Browse a finished or running log: search, charts, error groups",
		Long: `Serve shows the status page for log directories, with or without a running
collector, until it is interrupted. It prints the address and writes no file.
Any address but a loopback one needs the token in that URL.`,
		Example: `  collector serve --dir logs
  collector serve --dir a --dir b --http 8080`,
		Args: cobra.NoArgs,
	}
	s := struct {
		Dir  string `envconfig:"LOGBRAID_DIR"`
		HTTP string `envconfig:"LOGBRAID_HTTP"`
	}{"logs", "9464"}
	fs := c.Flags()
	cli.AddSettings(fs, &s)
	describeDirs(fs)
	flag := fs.Lookup("http")
	flag.DefValue, flag.Usage = s.HTTP, "Where to listen; a port alone is on this machine only, and 0 picks a free one [$LOGBRAID_HTTP]"
	c.RunE = func(c *cobra.Command, _ []string) error {
		loaded := settings.Load(settings.Source{Flag: cli.Given(fs)}, &s)
		address, wrong := page.Address(s.HTTP)
		if err := loaded.Check(wrong); err != nil {
			return err
		}
		ctx, stop := signal.NotifyContext(c.Context(), os.Interrupt, syscall.SIGTERM)
		defer stop()
		server, err := page.ServeDirs(ctx, address, logDirs(fs, s.Dir))
		if err != nil {
			return err
		}
		fmt.Fprintln(c.OutOrStdout(), server.URL)
		<-ctx.Done()
		return server.Close()
	}
	return c
}
