package logdir

import "github.com/logbraid/logbraid/internal/store/layout"

// The collector uses these methods to date findings and to expire them.

// Stamp returns the log's current time; see journal.State.Stamp.
func (d *Dir) Stamp() int64 { return d.h.Base.Stamp(d.opts.Clock()) }

// Horizon returns the time up to which retention has deleted the log's records.
func (d *Dir) Horizon() int64 { return layout.Horizon(d.h.Base, d.outputs) }

// RolledBack returns, for each run, the highest seq of the commits that recovery rolled back, as of the last sync. The map
// is read-only.
func (d *Dir) RolledBack() map[string]uint64 { return d.h.Base.RolledBack }

// Audit syncs all commits and compares the catalog with the files, so that RolledBack and Intact are up to date. After an
// error the caller must call Recover.
func (d *Dir) Audit() error {
	if d.failed != nil {
		return d.failed
	}
	if err := d.fail(d.syncAll()); err != nil {
		return err
	}
	return d.fail(d.runAudit())
}
