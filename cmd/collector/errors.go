package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/admin/problem"
	"github.com/logbraid/logbraid/internal/admin/settings"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/query/overview"
	"github.com/logbraid/logbraid/internal/store/reader"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/pkg/record"
)

// errorsFlags are what "errors" is asked for, as it was given.
type errorsFlags struct {
	selection
	json, most, follow bool
	errorsSettings
}

type errorsSettings struct {
	Dir string `envconfig:"LOGBRAID_DIR"`
}

func newErrorsCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "errors [ID]",
		Short: "Show what went wrong: records that say the same thing, as one",
		Long: `Errors reads the JSON files of a log directory and puts records together that say
the same thing: those of one logger, level and type of error whose words are the
same but for numbers, ids, paths, names and the like. It takes warnings and worse;
--level changes that.

With the ID of a line it shows the workers and runs, and the newest of these records
whole, with its stack and what stood around it in the log.`,
		Example: `  collector errors
  collector errors --since 1h --level error --most
  collector errors --job last -f
  collector errors a7a5cd`,
		Args: cobra.MaximumNArgs(1),
	}
	var e errorsFlags
	fs := c.Flags()
	e.selection.addFlags(fs)
	fs.BoolVar(&e.most, "most", false, "the most frequent first, not the newest")
	fs.BoolVarP(&e.follow, "follow", "f", false, "go on, with a line for each group that is new or comes back after an hour")
	fs.BoolVar(&e.json, "json", false, "write JSON instead of a table")
	cli.AddSettings(fs, &e.errorsSettings)
	c.RunE = func(c *cobra.Command, args []string) error {
		out := newRecordOutput(c.OutOrStdout(), c.ErrOrStderr(), e.json)
		return untilInterrupted(c.Context(), c.OutOrStdout(), func(ctx context.Context) error {
			return errors.Join(e.show(ctx, fs, args, out), out.flush())
		})
	}
	return c
}

func (e *errorsFlags) show(ctx context.Context, fs *pflag.FlagSet, args []string, out *recordOutput) error {
	e.Dir = "logs"
	loaded := settings.Load(settings.Source{Flag: cli.Given(fs)}, &e.errorsSettings)
	var wrong problem.List
	now := time.Now()
	q := e.query(&wrong, now)
	if e.follow && len(args) > 0 {
		wrong.Add("--follow", "", "shows all groups; leave out the ID", "")
	}
	if err := loaded.Check(wrong.Err()); err != nil {
		return err
	}
	path, err := reader.Find(e.Dir)
	if err != nil {
		return err
	}
	q.Level = cmp.Or(q.Level, record.Warn)
	groups := overview.NewGroups(q.Level)
	listed := false
	count := func(f reader.Found) error {
		if f.Missed != "" {
			return out.found(f)
		}
		if g := groups.Add(f.Line); listed && g != nil && !g.Told {
			g.Told = true
			return e.announce(out.w, g)
		}
		return nil
	}
	if e.follow {
		return reader.Follow(ctx, path, q, count, func() (err error) {
			if !listed {
				listed, err = true, e.list(out.w, groups)
				for _, g := range groups.All() {
					g.Told = true
				}
			}
			return cmp.Or(err, out.flush())
		})
	}
	if err := reader.Read(ctx, path, q, count); err != nil {
		return err
	}
	if len(args) == 0 {
		return e.list(out.w, groups)
	}
	for _, g := range groups.All() {
		if g.ID != args[0] {
			continue
		}
		if !e.json {
			_ = overview.WriteGroups(out.w, []overview.Group{*g}, 0, now) // flush has the error
			fmt.Fprintf(out.w, "\napp: %s\nworkers: %s\nnewest runs: %s\n\n",
				text.Printable(g.App), text.Printable(strings.Join(g.Workers, " ")), text.Printable(strings.Join(g.Runs, " ")))
		}
		return reader.Around(ctx, path, g.Ref(), 5, out.found)
	}
	return fmt.Errorf("no group %s among these records; \"collector errors\" lists them", args[0])
}

func (e *errorsFlags) list(w io.Writer, groups *overview.Groups) error {
	list, forgotten := groups.List()
	if e.most {
		slices.SortStableFunc(list, func(a, b overview.Group) int { return cmp.Compare(b.Count, a.Count) })
	}
	if e.json {
		return cli.WriteJSON(w, list)
	}
	return overview.WriteGroups(w, list, forgotten, time.Now())
}

// announce writes a group that has come after the list. In JSON it is a list, too.
func (e *errorsFlags) announce(w io.Writer, g *overview.Group) error {
	if e.json {
		return cli.WriteJSON(w, []*overview.Group{g})
	}
	_, err := fmt.Fprintf(w, "new    %s  %s  %s  %s\n", g.Last.Local().Format(time.TimeOnly), g.Who(), g.ID, g.What())
	return err
}
