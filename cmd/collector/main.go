// Collector writes the records of many publishers into files: one writer, in
// order per publisher, each record once.
//
//	publishers ──> NATS ──> pkg/collector ──> files, console
//	                            │ Stats
//	                            ├──> DIR/.logbraid/collector.sock <── collector stats, collector healthcheck
//	                            └──> --http address               <── browser, Prometheus, probes
//
// This program only wires: settings (load.go), the life of the process (run.go),
// and what it offers beside (one file for each command). Data goes to standard
// output, everything said about it to standard error.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/ui/cli"
)

//go:generate go test . -run Reference -update

func main() { os.Exit(cli.Run(context.Background(), newRootCommand(), os.Args[1:])) }

func newRootCommand() *cobra.Command {
	root := newRunCommand()
	root.Use = "collector"
	root.Short = "Collect the log records of many publishers into ordered files"
	root.Long = `Collector takes the records that publishers send over NATS, writes each of them
once and in the order of its publisher, and acknowledges it after that.

Without a command it does what "collector run" does.

Exit codes: 0 all is well, 1 failure, 2 usage or settings, 3 records are or may be missing.`
	root.Args = noCommand
	root.Annotations = map[string]string{cli.FlagsOf: "collector run"}
	root.AddCommand(
		newRunCommand(),
		newExecCommand(),
		newLogsCommand(),
		newQueryCommand(),
		newFieldsCommand(),
		newJobsCommand(),
		newServeCommand(),
		newPageCommand(),
		newTopCommand(),
		newLevelCommand(),
		newErrorsCommand(),
		newStatsCommand(),
		newVerifyCommand(),
		newDrainCommand(),
		newJoinTokenCommand(),
		newConfigCommand(),
		newHealthcheckCommand(),
	)
	addDeprecated(root)
	return root
}

// noCommand refuses what is not a command. (Cobra suggests others by itself only
// for programs that do nothing without one.)
func noCommand(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	c.SuggestionsMinimumDistance = 2
	err := fmt.Errorf("unknown command %q", args[0])
	if near := c.SuggestionsFor(args[0]); len(near) > 0 {
		err = fmt.Errorf("%w; did you mean %s?", err, strings.Join(near, " or "))
	}
	return err
}

func addJSONFlag(fs *pflag.FlagSet) *bool {
	return fs.Bool("json", false, "write JSON instead of a table")
}
