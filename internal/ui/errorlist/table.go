package errorlist

import (
	"cmp"
	"fmt"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/ui/table"
)

// An appCount detects whether a log has several apps besides logbraid's own.
type appCount struct {
	first   string
	several bool
}

func (c *appCount) add(apps ...string) {
	for _, app := range apps {
		if app != layout.OwnApp {
			c.first = cmp.Or(c.first, app)
			c.several = c.several || app != c.first
		}
	}
}

// writeGroups prints the table of groups. On a narrow terminal it drops optional columns to make room for the messages;
// "errors ID" shows the omitted values.
func (l *lister) writeGroups(list []groups.Group, more int, now time.Time) error {
	optional := []string{"first", "workers"}
	if l.apps.several { // the workers' column names the app
		optional = optional[:1]
		for i := range list {
			list[i].ShowApp = true
		}
	}
	if l.Width == 0 || len(list) == 0 {
		return groups.WriteTable(l.Out, list, more, now)
	}
	err := table.WriteWrapped(l.Out, l.Width, groups.Rows(list, false, now), optional...)
	if err == nil && more > 0 {
		_, err = fmt.Fprintf(l.Out, "and %d more\n", more)
	}
	return err
}

// writeGroup prints one group. It may drop the workers column, since the caller lists the workers in full.
func (l *lister) writeGroup(g groups.Group, now time.Time) error {
	if l.Width == 0 {
		return groups.WriteOne(l.Out, g, now)
	}
	return table.WriteWrapped(l.Out, l.Width, groups.Rows([]groups.Group{g}, true, now), "workers")
}
