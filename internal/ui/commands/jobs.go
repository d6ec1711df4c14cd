package commands

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/table"
)

func newJobsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "jobs",
		Short: "List the jobs in a log: one for each start of a master or collector",
		Long: `Jobs lists what was written between one start of a master or collector and the
next, oldest first. The --job flag of logs, query, fields and errors takes a number
or an ID from this list. Numbers change when retention deletes old jobs; IDs stay.`,
		Example: `  logbraid jobs
  logbraid logs --job 2 --level error`,
		Args: cobra.NoArgs,
	}
	var q question
	q.addTableFlags(c.Flags())
	c.RunE = func(c *cobra.Command, _ []string) error {
		log, _, err := q.open(c, nil)
		if err != nil {
			return err
		}
		jobs, err := log.Jobs(c.Context(), func(note string) { printNotes(c.ErrOrStderr(), note) })
		if err != nil {
			return err
		}
		if q.json {
			return cli.WriteJSON(c.OutOrStdout(), jobs)
		}
		t := &table.Table{Columns: []string{"number", "id", "started", "duration", "records", "warnings", "errors", "workers", "apps", "dir"}}
		for _, j := range jobs {
			t.Add(j.Number, j.ID, j.Started.UTC().Format(time.RFC3339), j.Ended.Sub(j.Started).Round(time.Second).String(),
				j.Records, j.Warnings, j.Errors, j.Workers, strings.Join(j.Apps, " "), j.Dir)
		}
		return q.write(c.OutOrStdout(), t)
	}
	return c
}
