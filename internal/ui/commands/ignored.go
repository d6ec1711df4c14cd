package commands

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/ui/cli"
)

// noteIgnoredLogs prints a note for each of the logs that the user has named, unless it is among the used ones.
func noteIgnoredLogs(c *cobra.Command, named, used []string, reason string) {
	for _, path := range named {
		if slices.Contains(used, path) {
			continue
		}
		name, _, _ := strings.Cut(path, "?") // a token may follow, also in a URL that lacks its scheme
		if strings.Contains(name, "://") {
			name = natsconn.Redact(name)
		}
		printNotes(c.ErrOrStderr(), fmt.Sprintf("%s is ignored: %s", name, reason))
	}
}

// noteIgnoredFlags prints a note for each of these flags that was given. It omits the values, which may hold passwords.
func noteIgnoredFlags(c *cobra.Command, reason string, names ...string) {
	c.Flags().Visit(func(f *pflag.Flag) {
		if slices.Contains(names, f.Name) {
			printNotes(c.ErrOrStderr(), fmt.Sprintf("--%s is ignored: %s", f.Name, reason))
		}
	})
}

// noteEarlierDirs is for a command that uses only the last --dir.
func noteEarlierDirs(c *cobra.Command) {
	if dirs := givenDirs(c); len(dirs) > 1 {
		noteIgnoredLogs(c, dirs, dirs[len(dirs)-1:], c.Name()+" takes only the last --dir")
	}
}

// argsOrDirs returns the logs to read: those among the arguments, or else dirs. A --dir that is replaced gets a note.
func argsOrDirs(c *cobra.Command, args, dirs []string) []string {
	if len(args) == 0 {
		return dirs
	}
	noteIgnoredLogs(c, givenDirs(c), args, "arguments replace --dir; to read several logs, give them all as arguments")
	return args
}

func givenDirs(c *cobra.Command) []string { return cli.FlagLookup(c.Flags())("dir") }

// natsFlags returns the names of the flags that only a connection to NATS uses.
func natsFlags() (names []string) {
	for _, s := range settings.Settings(new(logsSettings)) {
		names = append(names, s.FlagName())
	}
	return names
}
