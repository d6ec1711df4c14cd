package commands

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/admin/marks"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/query/remote"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// This file has what "mute" and "resolve" share.

func addMarkDirsFlag(fs *pflag.FlagSet) {
	addDirFlag(fs)
	fs.Lookup("dir").Usage = "The log directory. Repeat it for each collector that alerts. [$LOGBRAID_DIR]"
}

// markDirs returns the log directories, once it has checked that the user can enter their state directories.
func markDirs(c *cobra.Command) ([]string, error) {
	dirs, loaded := loadDirsSetting(c.Flags())
	if err := loaded.JoinProblems(); err != nil {
		return nil, usageError(err)
	}
	if slices.ContainsFunc(dirs, remote.IsURL) {
		return nil, usageError(fmt.Errorf("a page's token only reads: run %s on the collector's machine, with its log directory", c.Name()))
	}
	for i, dir := range dirs {
		log, err := reader.Locate(dir)
		if err != nil {
			return nil, adviseOwner(err)
		}
		dirs[i] = log.Dir
		if _, err := os.Stat(layout.StatePath(log.Dir) + "/."); errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("%s has no %s: use the directory that the collector writes, not a copy of its files", log.Dir, layout.StateDir)
		} else if err != nil {
			return nil, adviseOwner(err)
		}
	}
	return dirs, nil
}

// markGroup finds the group with an ID, and calls mark for each log directory. mark is as [marks.Resolve].
func markGroup(c *cobra.Command, id string, mark func(dir string, g *groups.Group) (replaced, err error)) (*groups.Group, error) {
	if !groupIDPattern.MatchString(id) {
		const format = `%q is not a group's ID, which has six hexadecimal digits; "logbraid errors" lists them. ` +
			"Outages and silent apps cannot be muted or resolved"
		return nil, usageError(fmt.Errorf(program.RewriteCommands(format), id))
	}
	dirs, err := markDirs(c)
	if err != nil {
		return nil, err
	}
	g, err := marks.Find(c.Context(), dirs, id)
	if err != nil {
		return nil, adviseOwner(err)
	}
	for _, dir := range dirs {
		replaced, err := mark(dir, g)
		if err != nil {
			return nil, adviseOwner(err)
		}
		if replaced != nil {
			printNotes(c.ErrOrStderr(), fmt.Sprintf("the earlier mutes and resolves are lost, and the file was replaced: %v", replaced))
		}
	}
	if g.ID != id {
		printNotes(c.ErrOrStderr(), fmt.Sprintf("group %s is now part of group %s, so this applies to all of %[2]s", id, g.ID))
	}
	return g, nil
}

func adviseOwner(err error) error {
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w; run this as the collector's user, or with sudo", err)
	}
	return err
}
