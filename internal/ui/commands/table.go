package commands

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/aggregate"
	"github.com/logbraid/logbraid/internal/ui/keytable"
	"github.com/logbraid/logbraid/internal/ui/table"
)

func newTableCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "table FIELD[,FIELD...] [FILE...]",
		Short: "Show a row for each trial, request or order, with all its fields",
		Long: `Table prints a row for each job and each value of FIELD. The row has the last
value of every field in its records. Fields that fewer records have come first.
It ends with its start, its duration in seconds, its numbers of records and
errors, and its last error. In JSON and CSV these names begin with logbraid_.

It takes the files and the filters of "logbraid query". A row appears if any of
its records matches, and is built from all of them.`,
		Example: `  logbraid table trial --sort score --limit 5
  logbraid table trial --sort loss --reverse --limit 3 --per optimizer
  logbraid table study,trial --where optimizer=adam --columns lr,score --csv
  logbraid table request_id --level error service.log`,
	}
	var q tableFlags
	var spec aggregate.TableSpec
	fs := c.Flags()
	fs.StringArrayVar(&spec.Columns, "columns", nil, "show only the key and these `columns`: lr,score,errors")
	fs.StringVar(&spec.Sort, "sort", "", "sort by a `column`, largest first and missing values last")
	fs.BoolVar(&spec.Reverse, "reverse", false, "reverse the sort order")
	addLimitFlags(fs, &spec.Limit, &spec.Per)
	refuseRepeats(fs, "sort")
	q.addFlags(fs)
	q.addCrossRecordFlags(fs)
	q.addTableFlags(fs)
	c.RunE = func(c *cobra.Command, args []string) error {
		q.files, spec.Key = splitKeyArgs(args)
		spec.Zone = q.zone
		spec.MaxGroups = max(0, q.spec.MaxLookupKeys) // openLog refuses a negative one
		log, req, err := q.openLog(c, spec.Check())
		if err != nil {
			return err
		}
		stop := showProgress(c.ErrOrStderr(), &req)
		r, err := aggregate.RunTable(c.Context(), log, req, spec)
		stop()
		if err != nil {
			return err
		}
		t := &table.Table{Columns: r.Columns, Rows: r.Rows}
		if !q.json && !q.csv {
			var omitted []string
			t, omitted = keytable.ForText(r, spec, table.TerminalWidth(c.OutOrStdout()))
			if len(omitted) > 0 {
				r.Notes = append(r.Notes, "no room for "+text.Printable(strings.Join(omitted, ", "))+"; use --columns, or pipe the output")
			}
		}
		defer printNotes(c.ErrOrStderr(), r.Notes...)
		return cmp.Or(q.write(c.OutOrStdout(), t), answerError(req.Answer))
	}
	return c
}

// addLimitFlags defines --limit and --per.
func addLimitFlags(fs *pflag.FlagSet, limit *int, per *string) {
	fs.IntVar(limit, "limit", 0, "show at most this `number` of rows")
	fs.StringVar(per, "per", "", "apply --limit to each value of this `column`, after sorting")
	refuseRepeats(fs, "limit", "per")
}

// splitKeyArgs separates the arguments of "table". A field may have a dot, or the name of a file in the current directory, so
// if every argument could name a log, the first is the key. An existing file with an extension is never the key.
func splitKeyArgs(args []string) (files, key []string) {
	files, key = splitFileArgs(args, func(string) bool { return false })
	if len(key) > 0 || len(files) == 0 {
		return files, key
	}
	if _, err := os.Stat(files[0]); err == nil && filepath.Ext(files[0]) != "" {
		return files, nil
	}
	return files[1:], files[:1]
}
