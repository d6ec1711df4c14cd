package commands

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/ui/cli"
)

// dirSetting is the log directory of every command that reads or controls a log.
type dirSetting struct {
	Dir string `envconfig:"LOGBRAID_DIR"`
}

// addDirFlag defines --dir, and the flags of other settings.
func addDirFlag(fs *pflag.FlagSet, others ...any) {
	cli.AddSettings(fs, append(others, new(dirSetting))...)
}

// addDirsFlag is addDirFlag for a command that reads several logs as one.
func addDirsFlag(fs *pflag.FlagSet, others ...any) {
	addDirFlag(fs, others...)
	fs.Lookup("dir").Usage = "The log directory, or a log file of any program. Several are read as one log. [$LOGBRAID_DIR]"
}

// loadDirs returns every --dir, falling back to LOGBRAID_DIR and then to the default. It also loads the other settings. The
// caller must check loaded for errors.
func loadDirs(fs *pflag.FlagSet, others ...any) (dirs []string, loaded *settings.Loaded) {
	s := dirSetting{Dir: "logs"}
	loaded = settings.Load(settings.Source{Flag: cli.Given(fs)}, append([]any{&s}, others...)...)
	dirs = slices.Clone(cli.Given(fs)("dir"))
	if len(dirs) < 2 {
		return []string{s.Dir}, loaded
	}
	for i, dir := range dirs {
		if path, err := settings.Path(dir); err == nil && dir != reader.Stdin { // an invalid path is reported when it is opened
			dirs[i] = path
		}
	}
	return dirs, loaded
}

// loadDir is loadDirs for a command that takes one directory. It returns the last one.
func loadDir(fs *pflag.FlagSet, others ...any) (dir string, loaded *settings.Loaded) {
	dirs, loaded := loadDirs(fs, others...)
	return dirs[len(dirs)-1], loaded
}

// cutFiles separates the arguments that name logs from the others. An argument names a log if it exists or contains a dot or
// a slash, unless isOther accepts it. "-" always names a log.
func cutFiles(args []string, isOther func(string) bool) (files, others []string) {
	for _, arg := range args {
		_, missing := os.Stat(arg)
		looksLikePath := missing == nil || strings.ContainsAny(arg, `./\`)
		if arg == reader.Stdin || !isOther(arg) && looksLikePath {
			files = append(files, arg)
		} else {
			others = append(others, arg)
		}
	}
	return files, others
}

// openLog opens directories as one log, and prints notes on any records that their files lack.
func openLog(dirs []string, stderr io.Writer) (*reader.Log, error) {
	log, err := reader.OpenWithPipes(dirs...)
	if err == nil {
		printNotes(stderr, log.Caveats()...)
	}
	return log, err
}

// existingPaths returns a usage error for an argument that is not an existing path.
func existingPaths(c *cobra.Command, args []string) error {
	for _, arg := range args {
		if _, err := os.Stat(arg); errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("unexpected argument %q: no such directory; usage: %s", arg, c.UseLine())
		}
	}
	return nil
}
