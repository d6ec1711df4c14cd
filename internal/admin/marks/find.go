package marks

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/record"
)

// Find returns the group that an ID from an alert, "logbraid errors" or the page stands for. If that group has since been merged,
// the result is the merged group, which has another ID. It refuses an ID that is unknown or ambiguous.
func Find(ctx context.Context, dirs []string, id string) (*groups.Group, error) {
	set, err := ReadGroups(ctx, dirs, id)
	if err != nil {
		return nil, err
	}
	switch found := set.Sought(); len(found) {
	case 0:
		return findMuted(dirs, id)
	case 1:
		return found[0], nil
	default:
		return nil, fmt.Errorf("the ID %s is ambiguous; it stands for these groups:\n  %s  %s\n  %s  %s",
			id, found[0].ID, found[0].Description(), found[1].ID, found[1].Description())
	}
}

// findMuted lets the user end a mute whose group has left the log.
func findMuted(dirs []string, id string) (*groups.Group, error) {
	for _, dir := range dirs {
		entries, _ := Load(dir) // a damaged file mutes nothing
		for _, e := range entries {
			if e.ID == id && len(e.Levels) > 0 {
				return e.Placeholder(), nil
			}
		}
	}
	return nil, groups.UnknownIDError(id)
}

// ReadGroups returns all groups that could alert: those of the log, and those that its alerters remember.
// soughtID is as in [groups.Set].
func ReadGroups(ctx context.Context, dirs []string, soughtID string) (*groups.Set, error) {
	log, err := reader.Open(dirs...)
	if err != nil {
		return nil, err
	}
	set := groups.NewSet(record.Warn)
	set.SoughtID = soughtID
	var req reader.Request
	req.Filter.Level = record.Warn
	err = log.Read(ctx, req, func(f reader.Result) error {
		if f.Notice == "" {
			set.Add(f.Line)
		}
		return nil
	})
	for _, dir := range dirs {
		includeSaved(set, dir)
	}
	return set, err
}

// includeSaved adds the groups in the alerters' state files. Retention may have deleted their records, or some of their parts, and
// LOGBRAID_ALERT_LEVEL may be below warn. It skips a file that it cannot read: the alerter reports that.
func includeSaved(set *groups.Set, dir string) {
	names, _ := fs.Glob(os.DirFS(layout.StatePath(dir)), "alerts*.json")
	for _, name := range names {
		var state struct{ Groups []groups.Group }
		text, _ := filesystem.ReadFile(layout.StatePath(dir, name))
		_ = json.Unmarshal(text, &state)
		for _, g := range state.Groups {
			if !g.Expired {
				set.Include(g)
			}
		}
	}
}
