package commands

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/admin/marks"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/codec/units"
	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/table"
	"github.com/logbraid/logbraid/pkg/record"
)

func newMuteCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "mute [ID --for DURATION]",
		Short: "Stop the alerts of an error group for a time, or list the mutes",
		Long: `Mute stops the alerts and reminders of the group with that ID. Its records are
still logged and counted. If the group goes on, it alerts once when the mute
ends. To end a mute early, mute the group again for less time, or resolve it.

A mute covers only the levels that the group has now. If groups merge later, the
result is muted only if all of them were. Outages and silent apps cannot be muted.

Without an ID it lists the mutes. It needs the log directory, but no collector.`,
		Example: `  logbraid mute a7a5cd --for 2h
  logbraid mute a7a5cd --for forever
  logbraid mute`,
		Args: cobra.MaximumNArgs(1),
	}
	fs := c.Flags()
	length := fs.String("for", "", "how long the mute lasts: a `duration` such as 2h or 7d, or forever")
	asJSON := fs.Bool("json", false, "list the mutes as JSON instead of a table")
	addMarkDirsFlag(fs)
	c.RunE = func(c *cobra.Command, args []string) error {
		if len(args) == 0 && !fs.Changed("for") {
			return listMutes(c, *asJSON)
		}
		if len(args) == 0 || *length == "" {
			return usageError(errors.New("give a group's ID and how long to mute it, as in: a7a5cd --for 2h, or a7a5cd --for forever"))
		}
		until, err := parseMuteEnd(*length)
		if err != nil {
			return usageError(fmt.Errorf("--for %q: %w", *length, err))
		}
		noteIgnoredFlags(c, "it is for the list of mutes", "json")
		g, err := markGroup(c, args[0], func(dir string, g *groups.Group) (replaced, err error) {
			return marks.Mute(c.Context(), dir, g, until())
		})
		if err != nil {
			return err
		}
		end := "forever"
		if *length != "forever" {
			end = "until " + text.FormatTime(until(), time.Now().UTC())
		}
		_, err = fmt.Fprintf(c.OutOrStdout(), "muted %s (%s) %s: %s\n", g.ID, formatLevels(g.Levels()), end, g.Description())
		return err
	}
	return c
}

// parseMuteEnd parses --for. The mute begins at the first call of end, since the search for its group may take long.
func parseMuteEnd(length string) (end func() time.Time, err error) {
	if length == "forever" {
		return func() time.Time { return marks.Forever }, nil
	}
	d, err := units.ParseDuration(length)
	if err != nil {
		return nil, fmt.Errorf("%w; or forever", err)
	} else if d <= 0 {
		return nil, errors.New(program.RewriteCommands(`must be positive; "logbraid resolve ID" ends a mute`))
	}
	return sync.OnceValue(func() time.Time { return time.Now().Add(d) }), nil
}

func formatLevels(levels []record.Level) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(levels), "[]"), " ", ",")
}

// listMutes prints the mutes that have not ended. The file has no text from the log, so it reads the log to describe them.
func listMutes(c *cobra.Command, asJSON bool) error {
	dirs, err := markDirs(c)
	if err != nil {
		return err
	}
	t := table.Table{Columns: []string{"id", "app", "levels", "until", "what"}}
	for _, dir := range dirs {
		if err := addMutes(c, &t, dir); err != nil {
			return err
		}
	}
	if asJSON {
		return t.WriteJSON(c.OutOrStdout())
	}
	if len(t.Rows) == 0 {
		_, err = fmt.Fprintln(c.OutOrStdout(), "no group is muted")
		return err
	}
	return t.WriteText(c.OutOrStdout())
}

func addMutes(c *cobra.Command, t *table.Table, dir string) error {
	entries, err := marks.Load(dir)
	if err != nil {
		return fmt.Errorf("no group is muted: %w", err)
	}
	now := time.Now()
	index := marks.NewIndex(entries)
	entries = slices.DeleteFunc(entries, func(e marks.Entry) bool { return !e.Status().IsMuted(now) })
	if len(entries) == 0 {
		return nil
	}
	set, err := marks.ReadGroups(c.Context(), []string{dir}, "")
	if err != nil {
		return err
	}
	all := set.All()
	for _, e := range entries {
		g := e.Placeholder()
		if i := slices.IndexFunc(all, func(g *groups.Group) bool { return e.Group.Overlaps(g.Identity()) }); i >= 0 {
			g = all[i]
		}
		if !index.Of(g).IsMuted(now) {
			printNotes(c.ErrOrStderr(), fmt.Sprintf("%s can alert: it has levels or messages that the mute of %s does not cover", g.ID, e.ID))
		}
		until := "forever"
		if !e.Until.Equal(marks.Forever) {
			until = e.Until.Format(time.RFC3339)
		}
		t.Add(e.ID, e.App, formatLevels(e.Levels), until, g.Description())
	}
	return nil
}

func usageError(err error) error { return &cli.ExitError{Code: cli.ExitUsage, Err: err} }
