package logdir

import (
	"maps"
	"slices"

	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// makeRoom applies retention during Open, when a full disk prevents writing the new journal. It reports whether it deleted
// anything. The deletions are recorded only in the new journal, so after a kill in between the files are reported as
// missing.
func (d *Dir) makeRoom() (deleted bool) {
	logs := map[string]FileOptions{}
	for path, o := range d.opts.Retention {
		if layout.Placeholder.MatchString(path) {
			d.families = append(d.families, Family{Path: path, Options: o, MayOwn: func(string) bool { return true }})
		}
	}
	for name, family := range d.members() {
		logs[name] = family.Options
	}
	d.families = nil // the handlers register them again with Retain
	for path, o := range d.opts.Retention {
		if !layout.Placeholder.MatchString(path) {
			logs[path] = o
		}
	}
	l := d.listing()
	for _, name := range slices.Sorted(maps.Keys(logs)) {
		e, st := &journal.Entry{}, d.h.Base.Files[name]
		st.Path = name
		j := d.plan(e, st, logs[name], l)
		old, err := j.list()
		if j.err != nil || j.expire == 0 || err != nil {
			continue
		}
		d.h.Base.Apply(e)
		left, _ := j.prune(old) // the first sweep deletes whatever is left
		deleted = deleted || len(left) < len(old)
	}
	return deleted
}
