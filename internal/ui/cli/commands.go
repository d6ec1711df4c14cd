package cli

import "github.com/spf13/cobra"

// Commands maps the name of each command to its constructor. Commands are built on demand, because building all of them
// takes a seventh of a short command's run time.
type Commands map[string]func() *cobra.Command

// For builds the command that the first argument names. If it names none, For builds them all, since help, completion and
// suggestions need them.
func (all Commands) For(args []string) (made []*cobra.Command) {
	if len(args) > 0 && all[args[0]] != nil {
		return []*cobra.Command{all[args[0]]()}
	}
	for _, build := range all {
		made = append(made, build()) // cobra sorts them
	}
	return made
}
