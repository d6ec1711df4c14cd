package logdir

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// sweepEvery is how often retention by age is applied, and housekeeping that failed is tried again.
const sweepEvery = time.Minute

// Check is to be called once a second. It notices what others did to the directory and its files, rotates by time, and forces to the disk
// what waits for that. After an error Recover must follow.
func (d *Dir) Check() error {
	if d.failed != nil {
		return d.failed
	}
	return d.fail(d.check())
}

// CheckAll is Check with what that does only once a minute. It comes before a final verdict.
func (d *Dir) CheckAll() error {
	d.swept = time.Time{}
	return d.Check()
}

func (d *Dir) check() error {
	if err := d.poll(); err != nil {
		return err
	}
	if err := d.held(); err != nil {
		return err
	}
	if info, err := d.root.Lstat(journalName); err != nil || info.ID != d.journal.id {
		return fmt.Errorf("%w: its journal was removed", ErrLost)
	}
	now := d.opts.Clock()
	sweep := now.Sub(d.swept).Abs() >= d.sweepEvery
	var rotate, changed []*File
	for _, f := range d.inOrder() {
		if f.h == nil && !sweep && !f.overdue(now) {
			continue // nobody would notice
		}
		known := f.known
		if err := f.checkPath(); err != nil {
			return err
		}
		if f.known && f.overdue(now) && f.mayRotate() {
			rotate = append(rotate, f)
		} else if known && !f.known && f.h != nil {
			changed = append(changed, f) // still there: the catalog learns what is left of it
		}
	}
	if err := d.change(rotate, changed); err != nil {
		return err
	}
	if !d.since.IsZero() && d.syncing == nil && (d.opts.inline || time.Since(d.since) >= d.opts.Sync.Interval()-checkEvery) {
		d.startSync()
	}
	if err := d.recordSynced(now); err != nil {
		return err
	}
	if sweep || d.suspect || now.Sub(d.auditedAt).Abs() >= d.auditAfter {
		if err := d.noteAudit(); err != nil {
			return err
		}
	}
	if !sweep {
		return nil
	}
	d.swept = now
	return d.sweep()
}

func (d *Dir) noteAudit() error {
	d.suspect, d.intact = false, false
	if err := d.note(d.audit()); err != nil {
		return err
	}
	d.audited()
	return nil
}

// checkEvery is how often Check is called.
const checkEvery = time.Second

// recordSynced records in the journal what the last sync reached, if no commit has. The next start then need not check what was
// committed before.
func (d *Dir) recordSynced(now time.Time) error {
	if len(d.h.Later) > 0 || d.last <= d.journal.recorded {
		return nil
	}
	return d.appendTime(now)
}

// inOrder is the files by path: the same order each time.
func (d *Dir) inOrder() []*File {
	files := make([]*File, 0, len(d.files))
	for _, f := range d.files {
		files = append(files, f)
	}
	slices.SortFunc(files, func(a, b *File) int { return strings.Compare(a.path, b.path) })
	return files
}
