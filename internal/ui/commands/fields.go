package commands

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/timezone"
	"github.com/logbraid/logbraid/internal/query/aggregate"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/table"
)

func newFieldsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "fields [FILE...]",
		Short: "List the records' fields, with types, counts and examples",
		Long: `Fields lists the names that --filter, --by, --columns and the functions of
"logbraid query" take, the most frequent first. Nested fields have dots in their
names. It takes the files and the filters of "logbraid logs". On a narrow terminal
the examples are truncated, then the types omitted; piped output has everything.`,
		Example: `  logbraid fields
  logbraid fields --logger trades --job last`,
		Args: cobra.ArbitraryArgs,
	}
	var q tableCommand
	q.addFlags(c.Flags())
	q.addTableFlags(c.Flags())
	c.RunE = func(c *cobra.Command, args []string) error {
		q.files = args
		log, req, err := q.open(c, nil)
		if err != nil {
			return err
		}
		stop := showProgress(c.ErrOrStderr(), &req)
		fields, notes, err := aggregate.Fields(c.Context(), log, req)
		stop()
		if err != nil {
			return err
		}
		defer printNotes(c.ErrOrStderr(), notes...)
		for _, f := range fields {
			if f.Name == "time" {
				for i, example := range f.Examples {
					f.Examples[i] = timezone.ConvertJSON(example, q.zone)
				}
			}
		}
		if q.json {
			return cli.WriteJSON(c.OutOrStdout(), fields)
		}
		t := &table.Table{Columns: []string{"name", "types", "count", "examples"}, Optional: []string{"types"}, MinLastWidth: 12, TruncateFirst: true}
		for _, f := range fields {
			var examples []string
			for _, e := range f.Examples {
				examples = append(examples, jsonline.Text(e))
			}
			t.Add(f.Name, strings.Join(f.Types, ", "), f.Count, strings.Join(examples, ", "))
		}
		return q.write(c.OutOrStdout(), t)
	}
	return c
}
