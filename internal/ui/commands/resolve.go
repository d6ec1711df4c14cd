package commands

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/admin/marks"
	"github.com/logbraid/logbraid/internal/ui/cli"
)

func newResolveCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "resolve ID",
		Short: "Mark an error group as fixed, so that it alerts if it is back",
		Long: `Resolve marks the group with that ID as fixed. Run it once the fix is deployed:
the group's next record that is dated after this command alerts, however soon it
comes. The group's usual rate is learned again, and its mute ends.

It needs the log directory, but no collector.`,
		Example: `  logbraid resolve a7a5cd`,
		Args:    cli.ExactArgs(1),

		SuggestFor: []string{"unmute"},
	}
	addMarkDirsFlag(c.Flags())
	c.RunE = func(c *cobra.Command, args []string) error {
		g, err := markGroup(c, args[0], func(dir string, g *groups.Group) (replaced, err error) {
			return marks.Resolve(c.Context(), dir, g)
		})
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(c.OutOrStdout(), "resolved %s: %s\n", g.ID, g.Description())
		return err
	}
	return c
}
