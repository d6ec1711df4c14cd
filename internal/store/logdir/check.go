package logdir

import (
	"slices"
	"strings"
	"time"
)

// sweepInterval is how often retention by age is applied and failed housekeeping is retried.
const sweepInterval = time.Minute

// Maintain must be called once a second. It detects external changes to the directory and its files, rotates by time, and
// starts a sync if one is due. After an error the caller must call Recover.
func (d *Dir) Maintain() error {
	if d.err != nil {
		return d.err
	}
	return d.setErr(d.maintain())
}

// MaintainAll is Maintain including the audit and the retention sweep, which Maintain runs only periodically. It waits a little for a
// compression that a size limit depends on. Call it before a final verdict.
func (d *Dir) MaintainAll() error {
	d.lastSweep = time.Time{}
	d.limits.closing = true
	defer func() { d.limits.closing, d.limits.tooSlow = false, false }()
	if err := d.Maintain(); err != nil {
		return err
	}
	return d.setErr(d.enforceSizeLimits())
}

func (d *Dir) maintain() error {
	if err := d.pollSync(); err != nil {
		return err
	}
	if err := d.checkDirectory(); err != nil {
		return err
	}
	if info, err := d.root.Lstat(journalName); err != nil || info.ID != d.journal.id {
		return d.lostOrDenied(err, "its journal was removed")
	}
	now := d.opts.Clock()
	sweep := d.sweepDue(now) || d.recountDue()
	var rotate, changed []*File
	for _, f := range d.sortedFiles() {
		if f.file == nil && !sweep && !f.rotationDueByAge(now) {
			continue // closed and not due for rotation: leave it to the next sweep
		}
		known := f.inJournal
		if err := f.handleExternalChanges(); err != nil {
			return err
		}
		due := f.rotationDueByAge(now) || f.opts.inBudget && f.opts.isOversized(f.committedState.To)
		if f.inJournal && due && f.mayRotate() {
			rotate = append(rotate, f)
		} else if known && !f.inJournal && f.file != nil {
			changed = append(changed, f) // it still exists, so record in the catalog what is left of it
		}
	}
	if err := d.startGenerations(rotate, changed); err != nil {
		return err
	}
	if d.syncDue() {
		d.startSync()
	}
	if err := d.recordSynced(now); err != nil {
		return err
	}
	if sweep || d.needsAudit || now.Sub(d.auditedAt).Abs() >= d.auditInterval {
		if err := d.runAudit(); err != nil {
			return err
		}
	}
	if !sweep {
		return nil
	}
	d.lastSweep = now
	return d.sweepRetention()
}

func (d *Dir) sweepDue(now time.Time) bool { return now.Sub(d.lastSweep).Abs() >= d.sweepInterval }

// syncDue reports whether a sync can start, and the oldest unsynced commit cannot wait for the next Maintain.
func (d *Dir) syncDue() bool {
	if d.unsyncedSince.IsZero() || d.activeSync != nil {
		return false
	}
	return d.opts.synchronous || d.syncRequested.Load() || time.Since(d.unsyncedSince) >= d.opts.Sync.Interval()-maintainInterval
}

func (d *Dir) runAudit() error {
	d.needsAudit, d.intact = false, false
	if err := d.recordChange(d.diffCatalog()); err != nil {
		return err
	}
	d.finishAudit()
	return nil
}

// maintainInterval is how often Maintain is called.
const maintainInterval = time.Second

// recordSynced writes to the journal how far the last sync got, unless a commit already has. The next start then need not
// check the earlier commits.
func (d *Dir) recordSynced(now time.Time) error {
	if len(d.history.Entries) > 0 || d.lastCommit <= d.journal.syncedEntry {
		return nil
	}
	return d.appendTimeEntry(now)
}

// sortedFiles returns the files sorted by path, so that their order is deterministic.
func (d *Dir) sortedFiles() []*File {
	files := make([]*File, 0, len(d.files))
	for _, f := range d.files {
		files = append(files, f)
	}
	slices.SortFunc(files, func(a, b *File) int { return strings.Compare(a.path, b.path) })
	return files
}
