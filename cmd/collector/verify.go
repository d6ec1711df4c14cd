package main

import (
	"cmp"
	"errors"
	"os"
	"slices"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/store/verify"
	"github.com/logbraid/logbraid/internal/ui/cli"
)

func newVerifyCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "verify [DIR|FILE...]",
		Short: "Check that a log is complete: no gap, duplicate, disorder or torn line",
		Long: `Verify reads a log and gives its verdict: complete; incomplete, with count and
cause; or unknown, with cause. The collector may be running. The default is
LOGBRAID_DIR, or logs.

Given a log directory, it checks the files against the journal, the handlers and
the buffer files. Retention, filters and logrotate are no loss and need no flag.
A handler's file, such as logs/app.jsonl, stands for its rotated files too.
Several directories are checked as one log; a record may be in more than one.

Other JSON files (plain, gzip or zstd; "-" for standard input) are checked by
their sequence numbers alone, which cannot show that the end of a run is missing.
For those, --partial allows for deleted old files and --filtered for a filter.

A line counts as whole when it begins and ends as a record does and none begins
inside it; --full parses every line.

Exit codes: 0 complete, 1 a file cannot be read or all files are text, 2 usage,
3 records are or may be missing, duplicated, out of order or torn.`,
		Example: `  collector verify logs
  collector verify --dir logs-0 --dir logs-1
  zcat -f old/*.gz | collector verify --json - | jq '.runs[] | select(.lost > 0)'`,
	}
	asJSON := addJSONFlag(c.Flags())
	dirs := c.Flags().StringArray("dir", nil, "a log `directory`; may be repeated")
	var lines atomic.Uint64
	o := verify.Options{Progress: &lines}
	c.Flags().BoolVar(&o.Partial, "partial", false, "ignore gaps before each run's first retained record")
	c.Flags().BoolVar(&o.Filtered, "filtered", false, "the files hold a selection of the records: ignore all gaps")
	c.Flags().BoolVar(&o.Full, "full", false, "parse every line (slower)")
	c.Args = cobra.ArbitraryArgs
	c.RunE = func(c *cobra.Command, paths []string) error {
		if paths = slices.Concat(*dirs, paths); len(paths) == 0 {
			paths = []string{cmp.Or(os.Getenv("LOGBRAID_DIR"), "logs")}
		}
		o.Stdin = c.InOrStdin()
		stop := cli.NewLive(c.ErrOrStderr()).Watch(func() string { return "verify: " + cli.Count(lines.Load()) + " lines read" })
		report, err := verify.Paths(c.Context(), paths, o)
		stop()
		if err != nil {
			return err
		}
		if *asJSON {
			err = cli.WriteJSON(c.OutOrStdout(), report)
		} else {
			err = report.WriteTable(c.OutOrStdout())
		}
		switch {
		case err != nil || report.Verdict.Complete():
			return err
		case report.OnlyText():
			return errors.New("nothing is proven: all files are text")
		}
		return &cli.Exit{Code: report.Verdict.ExitCode()}
	}
	return c
}
