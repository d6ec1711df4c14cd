package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/store/reader"
	"github.com/logbraid/logbraid/internal/store/verify"
	"github.com/logbraid/logbraid/internal/ui/cli"
)

func newVerifyCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "verify FILE...",
		Short: "Prove that a log has no gap, no duplicate, no disorder, no torn line",
		Long: `Verify reads JSON files of a log, in any order, rotated and compressed ones (gzip,
zstd, told by their content) as well, "-" for standard input, and checks them as
one log: of each run every record from the first on must be there, once, in
order, in a whole line. Records that a publisher dropped and told of count as
dropped, not as lost; records of which the collector tells that they are lost
count as lost, also where nothing of their run stands behind them.

Give it all the files that one handler without a filter has written, or the log
directories, several where the log was moved or begun anew. Where old
ones have been removed, --partial takes each run from the first record on that
is left. Of files that a filter has left a part of the records in, --filtered
checks that these are whole, in order, each once. Text files name no run and no
seq: verify the JSON files of the same log instead. The end of a run that is still going on, or whose worker's buffer was
never drained, cannot be missed: nothing in the files tells of it.

A line is taken for whole when it begins and ends as a record does and none
begins inside it; --full parses every line.

Exit codes: 0 the log is whole, 1 a file cannot be read or all is text, 2 usage, 3 something is
lost, twice, out of order or torn.`,
		Example: `  collector verify logs/app.jsonl*
  zcat -f old/*.gz | collector verify --json - | jq '.runs[] | select(.lost > 0)'`,
		Args: cobra.MinimumNArgs(1),
	}
	asJSON := addJSONFlag(c.Flags())
	partial := c.Flags().Bool("partial", false, "do not miss records before a run's first")
	filtered := c.Flags().Bool("filtered", false, "the files hold a part of the records: do not miss any")
	full := c.Flags().Bool("full", false, "parse every line (slower)")
	c.RunE = func(c *cobra.Command, paths []string) error {
		var lines atomic.Uint64
		stop := cli.NewLive(c.ErrOrStderr()).Watch(func() string { return "verify: " + cli.Count(lines.Load()) + " lines read" })
		paths, err := filesOf(paths)
		if err != nil {
			return err
		}
		report, err := verify.Files(c.Context(), paths, verify.Options{
			Progress: &lines,
			Partial:  *partial,
			Filtered: *filtered,
			Full:     *full,
			Stdin:    c.InOrStdin(),
		})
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
		case err != nil || report.OK:
		case report.Records == 0 && report.Torn+report.Lost == 0:
			err = errors.New("nothing is proven: all files are text")
		default:
			err = &cli.Exit{Code: cli.Loss}
		}
		return err
	}
	return c
}

// filesOf puts the files of its log in place of each directory.
func filesOf(paths []string) (files []string, err error) {
	for _, path := range paths {
		if st, err := os.Stat(path); err != nil || !st.IsDir() {
			files = append(files, path)
			continue
		}
		log, err := reader.Find(path)
		if err != nil {
			return nil, err
		}
		all, err := filepath.Glob(log + "*")
		if err != nil {
			return nil, err
		}
		files = append(files, slices.DeleteFunc(all, func(f string) bool { return strings.Contains(f, ".damaged-") })...)
	}
	return files, nil
}
