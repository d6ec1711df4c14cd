package cli

import "github.com/spf13/cobra"

// Commands make the commands of a program, by name. Making all of them takes a seventh of a short command's time.
type Commands map[string]func() *cobra.Command

// For makes the command that the first argument names. Otherwise it makes all: help, completion and suggestions need them.
func (all Commands) For(args []string) (made []*cobra.Command) {
	if len(args) > 0 && all[args[0]] != nil {
		return []*cobra.Command{all[args[0]]()}
	}
	for _, build := range all {
		made = append(made, build()) // cobra sorts them
	}
	return made
}
