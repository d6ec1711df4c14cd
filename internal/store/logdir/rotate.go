package logdir

import (
	"fmt"
	"time"

	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// This file says when a file is rotated (due and overdue) and how: app.log becomes app.log.000007, and a new app.log begins. change.go
// does it for several files at once. keeper.go compresses app.log.000007, and deletes it when it is time.

// due reports whether the file must be rotated before the lines that wait are written. An empty file never is, and its age counts from now.
func (f *File) due(now time.Time) bool {
	if f.st.To == 0 {
		f.st.Born = now.Unix()
		return false
	}
	more := len(f.lines)
	if f.opts.Rotate > 0 && int64(more) > f.opts.Rotate {
		more = fitting(f.lines, 0) // they are split anyway, so they fill this file up
	}
	return f.opts.Rotate > 0 && f.st.To+int64(more) > f.opts.Rotate || f.overdue(now)
}

// overdue reports whether the file must be rotated because of its age: a multiple of Every lies between its beginning and now. When
// the clock was set back, the file counts as begun now: otherwise it would not be rotated before the clock is there again.
func (f *File) overdue(now time.Time) bool {
	every := int64(f.opts.Every / time.Second)
	if every <= 0 || f.st.To == 0 {
		return false
	}
	f.st.Born = min(f.st.Born, now.Unix())
	return now.Unix()/every > f.st.Born/every
}

// pinned reports whether another program keeps a file from being renamed or replaced.
func (d *Dir) pinned(name string) bool { return d.opts.pinned(d.join(name)) }

// mayRotate reports whether the file can be renamed now. While another program prevents that, the file grows beyond its
// limit and its age: better than a log that stands still.
func (f *File) mayRotate() bool {
	pinned := f.dir.pinned(f.path)
	if pinned && !f.pinned {
		f.dir.opts.Report(Event{Kind: RotationPostponed, Path: f.dir.join(f.path), Detail: "another program has the file open; it grows until that program closes it"})
	}
	f.pinned = pinned
	return !pinned
}

// rotate gives the file that is being written its number.
func (f *File) rotate(l listing) error {
	f.close()
	number, err := l.free(f.path, f.st.Gen, 1)
	if err != nil {
		return err
	}
	if err := f.dir.root.Rename(f.path, layout.RotatedName(f.path, number)); err != nil {
		return fmt.Errorf("rotate %s: %w", f.path, err)
	}
	f.st = journal.File{Path: f.path, Gen: number + 1}
	return nil
}
