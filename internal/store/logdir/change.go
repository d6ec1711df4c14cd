package logdir

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/store/journal"
)

// change rotates files and begins others: those that are new, or that somebody else has changed. Everything that is committed is synced
// before, and the change itself after, so that recovery only has to do with appends.
//
// A crash between the rename and the journal's entry leaves one reading: the generation that the journal has under app.log is
// found under app.log.000007, and the next one begins.
func (d *Dir) change(rotate, begin []*File) error {
	if len(rotate)+len(begin) == 0 {
		return nil
	}
	if err := d.syncAll(); err != nil {
		return err
	}
	numbers := d.numbers()
	for _, f := range rotate {
		highest, err := numbers.highest(f.path)
		if err != nil {
			return err
		}
		if err := f.rotate(highest); err != nil {
			return err
		}
	}
	dirs := map[string]bool{}
	begin = slices.Concat(rotate, begin)
	e := &journal.Entry{Time: d.opts.Clock().UTC().Truncate(time.Second)}
	for _, f := range begin {
		highest, err := numbers.highest(f.path)
		if err != nil {
			return err
		}
		if err := f.begin(highest); err != nil {
			return fmt.Errorf("begin log file %s: %w", f.path, err)
		}
		e.Files = append(e.Files, f.st)
		for _, dir := range dirsAbove(f.path) {
			dirs[dir] = true
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(dirs)) {
		if err := d.root.Sync(dir); err != nil {
			return fmt.Errorf("sync directory %s: %w", dir, err)
		}
	}
	if err := d.journal.append(e, 0); err != nil {
		return err
	}
	if err := d.journal.sync(); err != nil {
		return err
	}
	d.h.Base.Apply(e)
	d.h.Synced = e.N
	for _, f := range begin {
		f.known = true
		d.keeper.post(f)
	}
	return nil
}

// begin makes the file where it is missing, and takes it as it is: what is written next goes behind its last whole line. highest is the
// number of the last rotated one.
func (f *File) begin(highest uint64) error {
	d := f.dir
	f.close() // its name may lead to another by now
	if err := f.open(os.O_CREATE); err != nil {
		return err
	}
	info, err := f.h.Stat()
	if err != nil {
		return err
	}
	f.st = journal.File{Path: f.path, Gen: max(f.st.Gen, highest+1), Inode: info.ID.Inode, Born: d.opts.Clock().Unix()}
	if info.Size == 0 {
		return nil
	}
	if f.st.To, err = lastLine(f.h, info.Size); err != nil {
		return err
	}
	if f.st.To < info.Size {
		if err := d.keepAside(f.path, f.h, f.st.To, info.Size, "the last line was torn"); err != nil {
			return err
		}
		if err := f.h.Truncate(f.st.To); err != nil {
			return err
		}
	}
	f.st.From = max(0, f.st.To-4096)
	if f.st.Sum, err = sumOf(f.h, f.st.From, f.st.To); err != nil {
		return err
	}
	return f.h.Sync()
}
