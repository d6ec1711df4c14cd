package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/pkg/record"
)

// isCompletionRequest reports whether a shell's completion script has started the program.
func isCompletionRequest(args []string) bool {
	return len(args) > 0 && (args[0] == cobra.ShellCompRequestCmd || args[0] == cobra.ShellCompNoDescRequestCmd)
}

// addCompletions sets what a shell offers for the flags and arguments of c and its subcommands. It goes by the placeholders
// that the help shows, so a new flag needs no entry of its own.
func addCompletions(c *cobra.Command) {
	c.Flags().VisitAll(func(f *pflag.Flag) {
		placeholder, _ := pflag.UnquoteUsage(f)
		_ = c.RegisterFlagCompletionFunc(f.Name, completeFlag(placeholder)) // a flag that has its own function keeps it
	})
	if c.ValidArgsFunction == nil {
		c.ValidArgsFunction = completeArguments(c.Use)
	}
	for _, sub := range c.Commands() {
		addCompletions(sub)
	}
}

func completeFlag(placeholder string) cobra.CompletionFunc {
	switch placeholder {
	case "file", "dir": // the --dir of a reading command may name a file
		return offerFiles()
	case "level", "levels":
		return offerWords(levelNames()...)
	case "job":
		return offerWords("last", "previous")
	case "when":
		return offerWords("always", "never", "auto")
	}
	if choices := strings.Split(placeholder, "|"); len(choices) > 1 {
		return offerWords(slices.DeleteFunc(choices, func(choice string) bool { return choice == "duration" })...)
	}
	return cobra.NoFileCompletions
}

func completeArguments(usage string) cobra.CompletionFunc {
	switch {
	case strings.Contains(usage, "FILE"), strings.Contains(usage, "DIR"), strings.Contains(usage, "ARGUMENT"):
		return offerFiles()
	case strings.Contains(usage, "LEVELS|reset"):
		return offerWords(append(levelNames(), "reset")...)
	}
	return cobra.NoFileCompletions
}

func offerFiles() cobra.CompletionFunc {
	return cobra.FixedCompletions(nil, cobra.ShellCompDirectiveDefault)
}

func offerWords(words ...string) cobra.CompletionFunc {
	return cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp)
}

func levelNames() (names []string) {
	for level := record.Trace; level <= record.Panic; level++ {
		names = append(names, level.String())
	}
	return names
}
