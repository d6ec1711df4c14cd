package logdir

import (
	"encoding/json"
	"time"

	"github.com/logbraid/logbraid/internal/store/layout"
)

// Usage is how much the log holds.
type Usage struct {
	Bytes  int64     // on the disk, in the active and rotated files of all logs in the journal
	Oldest time.Time // of the first record of Options.MainLog; zero if there is none

	auditedAt  time.Time // of the audit before the measurement
	oldestFile string    // the rotated file that Oldest was read from, or ""
}

// Usage measures the log anew if an audit has run since the last call, so it costs at most as much as those. It leaves out what it
// cannot read.
func (d *Dir) Usage() Usage {
	last := d.usage
	if d.err != nil || last.auditedAt.Equal(d.auditedAt) {
		return last
	}
	u := Usage{auditedAt: d.auditedAt}
	listing := d.newListCache()
	for _, name := range d.history.Base.Paths() {
		files, _ := listing.rotatedFiles(name)
		for _, f := range append(files, layout.File{Path: name}) {
			info, err := d.root.Lstat(f.Path)
			numbered := f.Path != name && f.MayBeNative()
			if err != nil || numbered && f.Number <= d.history.Base.RetiredUpTo[name] {
				continue // it is gone, or about to be
			}
			u.Bytes += info.Size
			if name != d.opts.MainLog || !u.Oldest.IsZero() {
				continue
			}
			if numbered { // logrotate reuses its names
				u.oldestFile = f.Path
			}
			if u.oldestFile != "" && u.oldestFile == last.oldestFile {
				u.Oldest = last.Oldest
			} else {
				u.Oldest = d.readStartTime(f.Path)
			}
		}
	}
	d.usage = u
	return u
}

// readStartTime returns the time of a JSON file's first record, or zero.
func (d *Dir) readStartTime(name string) time.Time {
	var first struct{ Time time.Time }
	line, _ := d.readLineAt(name, 0)
	_ = json.Unmarshal(line, &first)
	return first.Time
}
