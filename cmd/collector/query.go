package main

import (
	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/query/aggregate"
	"github.com/logbraid/logbraid/internal/ui/table"
)

func newQueryCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "query [FUNCTION...]",
		Short: "Aggregate records: counts, sums and percentiles, by field or over time",
		Long: `Query streams through the JSON files of a running or finished log, rotated and
compressed ones too. It takes the filters of "collector logs". The functions are:

  count             records (the default); count(FIELD) those that have the field
  sum(FIELD)        also avg, min and max
  p99(FIELD)        any percentile from p0 to p100, within 1 %
  distinct(FIELD)   the number of different values

Values that are not numbers are left out and counted on standard error. Times are
shown in UTC. "collector fields" lists the fields.`,
		Example: `  collector query count 'sum(gain)' --logger trades --by trial --sort 'sum(gain)' --limit 10
  collector query 'p50(bars)' 'p99(bars)' --by worker --csv
  collector query count --level error --every 1m`,
	}
	var q question
	var spec aggregate.Spec
	fs := c.Flags()
	fs.StringArrayVar(&spec.By, "by", nil, "a row for each value of these `fields`: worker,level")
	fs.StringVar(&spec.Every, "every", "", "a row for each `interval` that has records: 1m, 1h, 1d")
	fs.StringVar(&spec.Sort, "sort", "", "sort by a `column`: a function largest first, a --by field smallest first")
	fs.BoolVar(&spec.Reverse, "reverse", false, "sort the other way")
	fs.IntVar(&spec.Limit, "limit", 0, "show this `number` of rows at most")
	fs.IntVar(&spec.MaxGroups, "max-groups", aggregate.DefaultMaxGroups, "refuse a query with more than this `number` of groups")
	q.addFlags(fs)
	q.addTableFlags(fs)
	c.RunE = func(c *cobra.Command, args []string) error {
		spec.Funcs = args
		query, wrong := spec.Parse()
		log, req, err := q.open(c, wrong)
		if err != nil {
			return err
		}
		stop := showProgress(c.ErrOrStderr(), &req)
		r, err := aggregate.Run(c.Context(), log, req, query)
		if stop(); err != nil {
			return err
		}
		defer printNotes(c.ErrOrStderr(), r.Notes...)
		return q.write(c.OutOrStdout(), &table.Table{Columns: r.Columns, Rows: r.Rows, Keys: r.Keys, Bar: query.Charted()})
	}
	return c
}
