package logdir

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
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
	l := d.listing()
	for _, f := range rotate {
		if err := f.rotate(l); err != nil {
			return err
		}
	}
	dirs := map[string]bool{}
	begin = slices.Concat(rotate, begin)
	e := &journal.Entry{}
	for _, f := range begin {
		if err := f.begin(l); err != nil {
			return fmt.Errorf("create log file %s: %w", f.path, err)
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
	return d.begun(e, begin)
}

// begun writes the entry with which some files begin, together with what retention deletes of their predecessors.
func (d *Dir) begun(e *journal.Entry, files []*File) error {
	l := d.listing()
	jobs := make([]*job, len(files))
	for i, f := range files {
		jobs[i] = d.plan(e, f.st, f.opts, l)
	}
	if err := d.note(e); err != nil {
		return err
	}
	for _, f := range files {
		f.known = true
	}
	d.keeper.post(jobs...)
	return nil
}

// note writes an entry about files that is no commit, unless it is empty. It is on the disk when note returns, and so
// is everything before it.
func (d *Dir) note(e *journal.Entry) error {
	if len(e.Files)+len(e.Closed)+len(e.Retired) == 0 {
		return nil
	}
	if err := d.syncAll(); err != nil {
		return err
	}
	e.Time = d.opts.Clock().UTC().Truncate(time.Second)
	if err := d.journal.append(e, 0); err != nil {
		return err
	}
	if err := d.journal.sync(); err != nil {
		return err
	}
	d.h.Base.Apply(e)
	d.h.Synced = e.N
	return nil
}

// begin makes the file where it is missing, and takes it as it is: what is written next goes behind its last whole line.
func (f *File) begin(l listing) (err error) {
	f.close() // its name may lead to another by now
	if err := f.open(os.O_CREATE); err != nil {
		return err
	}
	if f.model, err = f.h.Stat(); err != nil {
		return err
	}
	f.st = journal.File{Path: f.path, Gen: f.st.Gen, Inode: f.model.ID.Inode, Born: f.dir.opts.Clock().Unix()}
	if f.model.Size > 0 {
		if err := f.takeAsItIs(f.model.Size); err != nil {
			return err
		}
	}
	return f.number(l)
}

func (f *File) takeAsItIs(size int64) (err error) {
	if f.st.To, err = lastLine(f.h, size); err != nil {
		return err
	}
	if f.st.To < size {
		if err := f.dir.keepAside(f.path, f.h, f.st.To, size, "the last line was torn"); err != nil {
			return err
		}
		if err := f.h.Truncate(f.st.To); err != nil {
			return err
		}
	}
	f.st.From, f.st.Base = max(0, f.st.To-4096), f.st.To
	if f.st.Sum, err = sumOf(f.h, f.st.From, f.st.To); err != nil {
		return err
	}
	if f.st.Head, err = f.dir.head(f.path); err != nil {
		return err
	}
	return f.h.Sync()
}

// number gives a file that begins its generation: the newest of the catalog if it still has that one's first line,
// else the next.
func (f *File) number(l listing) error {
	d := f.dir
	var last journal.Generation
	if all := d.h.Base.Generations(f.path); len(all) > 0 {
		last = all[len(all)-1]
	}
	if f.st.Head != 0 && f.st.Head == last.Head {
		last.Cut = last.Cut || f.st.To < last.Size
		if f.st.To < last.Size && !last.Missed {
			d.intact = false
			d.opts.Report(Event{Kind: FilesMissing, Path: d.join(f.path), Expected: last.Size, Found: f.st.To, Missing: !d.redundant()(f.path), Detail: "it was truncated"})
		}
		if f.st.Gen = last.Gen; last.Cut || f.st.To == last.Size {
			f.st.Content = last.Content
		}
		return nil
	}
	d.suspect = d.suspect || f.st.Gen == last.Gen && last.Gen > 0
	gen := max(f.st.Gen, last.Gen+1, d.h.Base.NextGen(f.path))
	files, err := l.rotated(f.path)
	if err != nil {
		return err
	}
	if gen == 1 { // cursors need numbers for what logrotate has left here before
		gen += uint64(len(slices.DeleteFunc(files, func(f layout.File) bool { return f.Scheme == layout.Own })))
	}
	f.st.Gen, err = l.free(f.path, gen, 1)
	return err
}
