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

// rotateAndBegin rotates the files in rotate, and then begins both those and the files in begin, which are new or were
// changed by another process. It syncs all commits before the change and the change itself afterwards, so that recovery only
// has to handle appends.
//
// A crash between the rename and the journal entry is unambiguous. Recovery finds the generation that the journal lists as
// app.log under app.log.000007, and the next generation begins.
func (d *Dir) rotateAndBegin(rotate, begin []*File) error {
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
	return d.recordBegun(e, begin)
}

// recordBegun writes the entry that begins some files, including the predecessors that retention deletes. It then posts
// their housekeeping jobs.
func (d *Dir) recordBegun(e *journal.Entry, files []*File) error {
	l := d.listing()
	jobs := make([]*housekeepingJob, len(files))
	for i, f := range files {
		jobs[i] = d.plan(e, f.st, f.opts, l)
	}
	if err := d.recordChange(e); err != nil {
		return err
	}
	for _, f := range files {
		f.known = true
	}
	d.housekeeper.post(jobs...)
	return nil
}

// recordChange writes an entry that changes files but is not a commit. On success the entry and everything before it are on
// disk. It does nothing for an empty entry.
func (d *Dir) recordChange(e *journal.Entry) error {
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
	d.h.Synced = e.Number
	return nil
}

// begin creates the file if it is missing, and otherwise adopts its content. The next write follows its last whole line.
func (f *File) begin(l listing) (err error) {
	f.close() // the path may refer to another file by now
	if err := f.open(os.O_CREATE); err != nil {
		return err
	}
	f.model, err = f.h.Stat()
	if err != nil {
		return err
	}
	f.st = journal.File{Path: f.path, Gen: f.st.Gen, Inode: f.model.ID.Inode, Started: f.dir.opts.Clock().Unix()}
	if f.model.Size > 0 {
		if err := f.adoptContent(f.model.Size); err != nil {
			return err
		}
	}
	return f.assignGeneration(l)
}

func (f *File) adoptContent(size int64) (err error) {
	f.st.To, err = endOfLastLine(f.h, size)
	if err != nil {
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
	f.st.From, f.st.AdoptedSize = max(0, f.st.To-4096), f.st.To
	f.st.CRC, err = sumOf(f.h, f.st.From, f.st.To)
	if err != nil {
		return err
	}
	f.st.HeadHash, err = f.dir.head(f.path)
	if err != nil {
		return err
	}
	return f.h.Sync()
}

// assignGeneration sets the generation of a file that begins. If the file has the same first line as the catalog's newest
// generation, it continues that generation. Otherwise it gets the next free one.
func (f *File) assignGeneration(l listing) error {
	d := f.dir
	var last journal.Generation
	if all := d.h.Base.Generations(f.path); len(all) > 0 {
		last = all[len(all)-1]
	}
	if f.st.HeadHash != 0 && f.st.HeadHash == last.HeadHash {
		last.WrittenAfterTruncate = last.WrittenAfterTruncate || f.st.To < last.Size
		if f.st.To < last.Size && !last.ReportedMissing {
			d.intact = false
			d.opts.Report(Event{Kind: FilesMissing, Path: d.join(f.path), Expected: last.Size, Found: f.st.To, Missing: !d.redundant()(f.path), Detail: "it was truncated"})
		}
		f.st.Gen = last.Gen
		if last.WrittenAfterTruncate || f.st.To == last.Size {
			f.st.Content = last.Content
		}
		return nil
	}
	d.needsAudit = d.needsAudit || f.st.Gen == last.Gen && last.Gen > 0
	gen := max(f.st.Gen, last.Gen+1, d.h.Base.NextGen(f.path))
	files, err := l.rotated(f.path)
	if err != nil {
		return err
	}
	if gen == 1 { // reserve numbers for the files that logrotate left here earlier; cursors need them
		gen += uint64(len(slices.DeleteFunc(files, func(f layout.File) bool { return f.Scheme == layout.SchemeOwn })))
	}
	f.st.Gen, err = l.freeNumber(f.path, gen, 1)
	return err
}
