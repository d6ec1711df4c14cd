package logdir

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// audit holds the catalog against the directory. It notes which files logrotate has taken over or aged out, and
// reports, once, those that are gone for no such reason. What cannot be read is passed over: verify reports that.
func (d *Dir) audit() *journal.Entry {
	e := &journal.Entry{}
	redundant := sync.OnceValue(d.redundant)
	first, second := d.listing(), d.listing()
	for _, name := range d.h.Base.Paths() {
		closed := d.h.Base.Closed[name]
		if len(closed) == 0 {
			continue
		}
		files, err := d.measure(first, name)
		expected, retired := layout.MatchFiles(closed, journal.File{}, files)
		if err == nil && (retired > 0 || slices.ContainsFunc(expected, func(m layout.Match) bool { return !m.Missed && m.File == nil })) {
			var again []layout.Measured
			again, err = d.measure(second, name) // it may just have been renamed or compressed
			expected, retired = layout.MatchFiles(closed, journal.File{}, append(files, again...))
		}
		if err != nil {
			continue
		}
		if retired > 0 {
			e.Retired = append(e.Retired, journal.Retired{Path: name, Gen: retired})
		}
		if files, lines := compare(e, expected); files > 0 {
			d.opts.Report(Event{Kind: FilesMissing, Path: d.join(name), Missing: !redundant()(name),
				Detail: fmt.Sprintf("%d of its files, with %d lines, were deleted, truncated or moved away", files, lines)})
		}
	}
	return e
}

// compare adds to e what has changed about the closed files of a log, and returns how much is newly missing.
func compare(e *journal.Entry, expected []layout.Match) (files, lines uint64) {
	for _, m := range expected {
		before, g := m.Generation, m.Generation
		if m.File != nil && m.File.Bytes != layout.Unmeasured {
			g.Short = m.File.Short(g)
		}
		g.Moved, g.Missed = g.Moved || m.Where == journal.WithLogrotate, m.File == nil || g.Short
		if g != before {
			e.Closed = append(e.Closed, g)
		}
		if g.Missed && !before.Missed {
			files, lines = files+1, lines+g.Lines
		}
	}
	return files, lines
}

// Intact reports whether no committed record was missing from the files at the last audit. What was missing before has
// then been restored or accepted, or retention has passed it.
func (d *Dir) Intact() bool { return d.intact }

// audited follows an audit whose entry has been applied.
func (d *Dir) audited() {
	s, redundant := d.h.Base, sync.OnceValue(d.redundant)
	damaged := func(g journal.Generation) bool {
		return (g.Missed || g.Cut) && s.History.Excused(verdict.FilesMissing, g.Key()) == 0
	}
	d.intact = len(s.RolledBack) == 0 && !slices.ContainsFunc(s.Paths(), func(name string) bool {
		return slices.ContainsFunc(s.Generations(name), damaged) && !redundant()(name)
	})
	files := 0
	for _, closed := range s.Closed {
		files += len(closed)
	}
	d.auditedAt, d.auditAfter = d.opts.Clock(), auditEvery+time.Duration(files)*auditPerFile
}

// The writer waits for an audit, so a large catalog is audited less often. Each sweep has one too.
const (
	auditEvery   = 2 * time.Second
	auditPerFile = 50 * time.Millisecond
)

// redundant returns a test of whether another log has all records of one.
func (d *Dir) redundant() func(name string) bool {
	outputs, _ := layout.ReadOutputs(d.path)
	return layout.Redundant(d.path, outputs)
}

// measured is of how many of a log's newest files an audit checks the size: the writer waits meanwhile.
const measured = 1000

// measure returns the files that a log's closed generations may be in.
func (d *Dir) measure(l listing, name string) (all []layout.Measured, err error) {
	files, err := l.rotated(name)
	if err != nil {
		return nil, err
	}
	if _, known := d.h.Base.Files[name]; !known {
		files = append(files, layout.File{Path: name}) // closed by recovery, and not yet written to again
	}
	closed := d.h.Base.Closed[name]
	missed := slices.DeleteFunc(slices.Clone(closed), func(g journal.Generation) bool { return !g.Missed })
	for i, f := range files {
		m := layout.Measured{File: f, Bytes: layout.Unmeasured, Lines: layout.Unmeasured}
		if !f.Identifies(closed) {
			if m.Head, err = d.head(f.Path); err != nil {
				return nil, err
			}
		}
		if len(files)-i <= measured || slices.ContainsFunc(missed, func(g journal.Generation) bool { return g.Gen == f.Number || g.Head == m.Head }) {
			switch info, err := d.root.Lstat(f.Path); {
			case err != nil:
			case f.Compression != layout.NoCompression:
				if info.Size == 0 {
					continue // as good as gone; any other size proves nothing
				}
			case f.Scheme != layout.Counted || d.stillBegins(f.Path, m.Head):
				m.Bytes = info.Size
			}
		}
		all = append(all, m)
	}
	return all, nil
}

// stillBegins reports whether logrotate has not given a name to another file.
func (d *Dir) stillBegins(name string, head uint32) bool {
	now, _ := d.head(name)
	return now == head
}

// rotatedByOthers returns the name under which logrotate keeps a file that it has compressed or copied, or "".
func (d *Dir) rotatedByOthers(st journal.File) string {
	files, _ := d.listing().rotated(st.Path)
	for _, f := range slices.Backward(files) {
		if f.Scheme == layout.Own || st.Head == 0 {
			continue
		}
		if head, _ := d.head(f.Path); head == st.Head {
			return f.Path
		}
	}
	return ""
}

// adoptFiles enters the active files of a journal without a catalog, without reading them through.
func (d *Dir) adoptFiles() (err error) {
	for name, st := range d.h.Base.Files {
		if st.To > 0 && st.Head == 0 {
			st.Content = journal.Content{Base: st.To}
			if st.Head, err = d.head(name); err != nil {
				return err
			}
			d.h.Base.Files[name] = st
		}
	}
	return nil
}
