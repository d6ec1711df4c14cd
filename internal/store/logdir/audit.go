package logdir

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/english"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// diffCatalog compares the catalog with the directory, and returns an entry with the differences. It records the files that
// logrotate has taken over or aged out. Files that are gone for any other reason are reported, once. It skips a log that
// cannot be read; verify reports those.
//
// Only verify finds damage that leaves the size unchanged, a compressed file that is truncated but not empty, further
// damage to a file whose damage was accepted, damaged buffer files, and buffer directories that cannot be read.
func (d *Dir) diffCatalog() *journal.Entry {
	e := &journal.Entry{}
	redundant := sync.OnceValue(d.redundancyChecker)
	first, second := d.newListCache(), d.newListCache()
	for _, name := range d.history.Base.Paths() {
		closed := d.history.Base.ClosedGenerations[name]
		if len(closed) == 0 {
			continue
		}
		files, err := d.statFiles(first, name)
		expected, retired := layout.MatchFiles(closed, journal.FileRange{}, files)
		newlyGone := func(m layout.CatalogMatch) bool { return !m.ReportedMissing && m.File == nil }
		if err == nil && (retired > 0 || slices.ContainsFunc(expected, newlyGone)) {
			var again []layout.FileStats
			again, err = d.statFiles(second, name) // it may just have been renamed or compressed
			expected, retired = layout.MatchFiles(closed, journal.FileRange{}, append(files, again...))
		}
		if err != nil {
			continue
		}
		if retired > 0 {
			e.Retired = append(e.Retired, journal.Retirement{Path: name, Gen: retired})
		}
		if files, lines := diffGenerations(e, expected); files > 0 {
			d.opts.OnEvent(Event{Kind: FilesMissing, Path: d.absPath(name), RecordsMissing: !redundant()(name),
				FollowsDeleted: files == 1 && slices.Contains(d.deleted, name),
				Detail: fmt.Sprintf("%d of its files, with %s, %s deleted, truncated or moved away",
					files, english.Count(lines, "line", "lines"), english.Plural(files, "was", "were"))})
		}
	}
	return e
}

// diffGenerations adds to e the closed generations of a log whose state has changed. It returns how many files and lines are newly
// missing.
func diffGenerations(e *journal.Entry, expected []layout.CatalogMatch) (files, lines uint64) {
	for _, m := range expected {
		before, g := m.CatalogEntry, m.CatalogEntry
		if m.File != nil && m.File.Bytes != layout.Unmeasured {
			g.Truncated = m.File.IsTruncated(g)
		}
		if m.Presence != journal.NotFound {
			g.MovedByLogrotate = m.Presence == journal.MovedByLogrotate
		}
		g.ReportedMissing = m.File == nil || g.Truncated
		if g != before {
			e.ClosedGenerations = append(e.ClosedGenerations, g)
		}
		if g.ReportedMissing && !before.ReportedMissing {
			files, lines = files+1, lines+g.LineCount
		}
	}
	return files, lines
}

// Intact reports whether the last audit found no committed record missing from the files. If so, any earlier loss has been
// restored, accepted, or expired by retention.
func (d *Dir) Intact() bool { return d.intact }

// finishAudit updates Intact and schedules the next audit. The audit's entry must already be applied.
func (d *Dir) finishAudit() {
	d.deleted = nil
	s, redundant := d.history.Base, sync.OnceValue(d.redundancyChecker)
	damaged := func(g journal.CatalogEntry) bool {
		return (g.ReportedMissing || g.WrittenAfterTruncate) && s.VerdictHistory.AcceptedCount(verdict.FilesMissing, g.Key()) == 0
	}
	d.intact = len(s.RolledBackSeqs) == 0 && !slices.ContainsFunc(s.Paths(), func(name string) bool {
		return slices.ContainsFunc(s.CatalogEntries(name), damaged) && !redundant()(name)
	})
	files := 0
	for _, closed := range s.ClosedGenerations {
		files += len(closed)
	}
	d.auditedAt, d.auditInterval = d.opts.Clock(), auditInterval+time.Duration(files)*auditDelayPerFile
}

// An audit blocks the writer, so a large catalog is audited less often. Every sweep also runs an audit.
const (
	auditInterval     = 2 * time.Second
	auditDelayPerFile = 50 * time.Millisecond
)

// redundancyChecker returns a function that reports whether all records of a log are also in another log.
func (d *Dir) redundancyChecker() func(name string) bool {
	handlers, _ := layout.ReadHandlers(d.path)
	return layout.RedundancyChecker(d.path, handlers)
}

// maxStatFiles is how many of a log's newest files have their size checked by an audit. It is bounded because an audit blocks
// the writer.
const maxStatFiles = 1000

// statFiles returns the files that may hold a log's closed generations.
func (d *Dir) statFiles(l listCache, name string) (all []layout.FileStats, err error) {
	files, err := l.rotatedFiles(name)
	if err != nil {
		return nil, err
	}
	if _, known := d.history.Base.Files[name]; !known {
		files = append(files, layout.File{Path: name}) // closed by recovery, and not yet written to again
	}
	closed := d.history.Base.ClosedGenerations[name]
	missed := slices.DeleteFunc(slices.Clone(closed), func(g journal.CatalogEntry) bool { return !g.ReportedMissing })
	for i, f := range files {
		m := layout.FileStats{File: f, Bytes: layout.Unmeasured, Lines: layout.Unmeasured}
		if !f.IdentifiedByName(closed) {
			m.HeadHash, err = d.readHeadHash(f.Path)
			if err != nil {
				return nil, err
			}
		}
		matchesFile := func(g journal.CatalogEntry) bool { return g.Gen == f.Number || g.HeadHash == m.HeadHash }
		if len(files)-i <= maxStatFiles || slices.ContainsFunc(missed, matchesFile) {
			switch info, err := d.root.Lstat(f.Path); {
			case err != nil:
			case f.Compression != layout.NoCompression:
				if info.Size == 0 {
					continue // an empty archive counts as gone; any other compressed size proves nothing
				}
			case hasArchiveAfter(files, i) && !slices.ContainsFunc(missed, matchesFile):
				// gunzip may be writing it, so its size proves no loss
			case f.Scheme != layout.SchemeNumbered || d.fileHasHeadHash(f.Path, m.HeadHash):
				m.Bytes = info.Size
			}
		}
		all = append(all, m)
	}
	return all, nil
}

// fileHasHeadHash reports whether a file still has the given head. If not, logrotate has reused the name for another file.
func (d *Dir) fileHasHeadHash(name string, head uint32) bool {
	current, _ := d.readHeadHash(name)
	return current == head
}

// findLogrotateCopy returns the name of the file that logrotate has compressed or copied st to, or "".
func (d *Dir) findLogrotateCopy(st journal.FileRange) string {
	files, _ := d.newListCache().rotatedFiles(st.Path)
	for _, f := range slices.Backward(files) {
		if f.Scheme == layout.SchemeNative || st.HeadHash == 0 {
			continue
		}
		if head, _ := d.readHeadHash(f.Path); head == st.HeadHash {
			return f.Path
		}
	}
	return ""
}

// adoptFiles adds the active files to the catalog, for a journal that predates catalogs. It reads only their first lines.
func (d *Dir) adoptFiles() (err error) {
	for name, st := range d.history.Base.Files {
		if st.To > 0 && st.HeadHash == 0 {
			st.ContentSummary = journal.ContentSummary{AdoptedSize: st.To}
			st.HeadHash, err = d.readHeadHash(name)
			if err != nil {
				return err
			}
			d.history.Base.Files[name] = st
		}
	}
	return nil
}

// The collector uses these methods to date findings and to expire them.

// LogicalTime returns the log's current time; see journal.State.LogicalTime.
func (d *Dir) LogicalTime() int64 { return d.history.Base.LogicalTime(d.opts.Clock()) }

// RetentionHorizon returns the time up to which retention has deleted the log's records.
func (d *Dir) RetentionHorizon() int64 { return layout.RetentionHorizon(d.history.Base, d.handlers) }

// RolledBackSeqs returns, for each run, the highest seq of the commits that recovery rolled back, as of the last sync. The map
// is read-only.
func (d *Dir) RolledBackSeqs() map[string]uint64 { return d.history.Base.RolledBackSeqs }

// Audit syncs all commits and compares the catalog with the files, so that RolledBackSeqs and Intact are up to date. After an
// error the caller must call Recover.
func (d *Dir) Audit() error {
	if d.err != nil {
		return d.err
	}
	if err := d.setErr(d.syncAll()); err != nil {
		return err
	}
	return d.setErr(d.runAudit())
}
