package logdir

import (
	"maps"
	"slices"

	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// makeRoom applies retention before a start has its journal, which a disk with no byte free does not take. It reports whether
// it has deleted anything. The new journal notes that; a kill in between leaves the files reported as missing.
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
	d.families = nil // the handlers name them again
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
		left, _ := j.prune(old) // what stays is deleted by the first sweep
		deleted = deleted || len(left) < len(old)
	}
	return deleted
}
