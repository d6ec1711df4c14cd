package logdir

import "github.com/logbraid/logbraid/internal/store/layout"

// What the collector needs in order to date findings and let them expire.

// Stamp is the log's present time, see journal.State.Stamp.
func (d *Dir) Stamp() int64 { return d.h.Base.Stamp(d.opts.Clock()) }

// Horizon is the time up to which retention has deleted the log's records.
func (d *Dir) Horizon() int64 { return layout.Horizon(d.h.Base, d.outputs) }

// RolledBack is, by run, how far commits went that recovery took back, as of the last sync. It is to be read only.
func (d *Dir) RolledBack() map[string]uint64 { return d.h.Base.RolledBack }

// Audit forces all commits to the disk and holds the catalog against the files, so that RolledBack and Intact are up to
// date. After an error Recover must follow.
func (d *Dir) Audit() error {
	if d.failed != nil {
		return d.failed
	}
	if err := d.fail(d.syncAll()); err != nil {
		return err
	}
	return d.fail(d.noteAudit())
}
