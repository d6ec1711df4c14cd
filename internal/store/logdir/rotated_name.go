package logdir

import (
	"maps"
	"slices"

	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// renameToRotated gives the file at from the rotated name of generation st.Gen of the log st.Path. If the name needs a date and
// st has no start, as after a lost journal, the file is dated by its last write.
//
// The options may differ at the next start, so only [listCache.plainName] can find the file again.
func (d *Dir) renameToRotated(from string, st journal.FileRange, o FileOptions) error {
	if !o.Dated {
		return d.root.Rename(from, layout.RotatedName(st.Path, st.Gen))
	}
	if st.StartedAt == 0 {
		info, err := d.root.Lstat(from)
		if err != nil {
			return err
		}
		st.StartedAt = info.ModTime.Unix()
	}
	return d.root.Rename(from, layout.RotatedNameWithDate(st.Path, st.Gen, o.localTime(st.StartedAt)))
}

// optionsOf returns the options of a log, also during Open, when no File exists yet.
func (d *Dir) optionsOf(name string) FileOptions {
	if f := d.files[name]; f != nil {
		return f.opts
	}
	var handlers []layout.FileHandler
	for _, path := range slices.Sorted(maps.Keys(d.opts.Retention)) {
		handlers = append(handlers, layout.FileHandler{Path: path})
	}
	h, _ := layout.HandlerOf(handlers, name)
	return d.opts.Retention[h.Path]
}
