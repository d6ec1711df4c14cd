package logdir

import (
	"fmt"
	"slices"
	"sync"
	"time"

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
		c := census{numbers: map[uint64]bool{}, heads: map[uint32]bool{}, sizes: map[uint32]int64{}}
		err := c.add(d, first, name)
		if err == nil && slices.ContainsFunc(closed, func(g journal.Generation) bool { return !g.Missed && c.find(g) == journal.Gone }) {
			err = c.add(d, second, name) // it may just have been renamed or compressed
		}
		if err != nil {
			continue
		}
		if files, lines := c.compare(e, closed); files > 0 {
			d.opts.Report(Event{Kind: FilesMissing, Path: d.join(name), Missing: !redundant()(name),
				Detail: fmt.Sprintf("%d of its files, with %d lines, were deleted, truncated or moved away", files, lines)})
		}
	}
	return e
}

// compare adds to e what has changed about the closed files of a log, and returns how much is newly missing.
func (c *census) compare(e *journal.Entry, closed []journal.Generation) (files, lines uint64) {
	name := closed[0].Path
	expected, retired := journal.Expected(closed, c.find)
	if retired > 0 {
		e.Retired = append(e.Retired, journal.Retired{Path: name, Gen: retired})
	}
	for _, before := range expected {
		g := before
		if size, known := c.sizes[g.Head]; known {
			g.Short = size < g.Size
		}
		g.Moved, g.Missed = g.Moved || c.heads[g.Head], c.find(g) == journal.Gone || g.Short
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
// then been restored, or retention has passed it.
func (d *Dir) Intact() bool { return d.intact }

// audited follows an audit whose entry has been applied.
func (d *Dir) audited() {
	s, redundant := d.h.Base, sync.OnceValue(d.redundant)
	damaged := func(g journal.Generation) bool { return g.Missed || g.Cut }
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

// A census is which generations of one log are there.
type census struct {
	numbers map[uint64]bool  // in the names that we gave
	heads   map[uint32]bool  // of the other files; true for those with logrotate's names
	sizes   map[uint32]int64 // by head, of files that are not compressed
}

func (c *census) find(g journal.Generation) journal.Whereabouts {
	switch moved, there := c.heads[g.Head]; {
	case moved:
		return journal.WithLogrotate
	case there || c.numbers[g.Gen]:
		return journal.InPlace
	}
	return journal.Gone
}

func (c *census) add(d *Dir, l listing, name string) error {
	files, err := l.rotated(name)
	if err != nil {
		return err
	}
	if _, known := d.h.Base.Files[name]; !known {
		files = append(files, layout.File{Path: name}) // closed by recovery, and not yet written to again
	}
	expected, missed := map[uint64]uint32{}, map[uint32]bool{}
	for _, g := range d.h.Base.Closed[name] {
		expected[g.Gen], missed[g.Head] = g.Head, g.Missed
	}
	oldest := d.h.Base.Closed[name][0].Gen
	for i, f := range files {
		head := expected[f.Number]
		byNumber := f.Numbered() && head != 0 || f.Scheme == layout.Own && f.Number < oldest
		if !byNumber {
			if head, err = d.head(f.Path); err != nil {
				return err
			}
			c.heads[head] = c.heads[head] || f.Scheme > layout.Own
		}
		if len(files)-i <= measured || missed[head] {
			switch info, err := d.root.Lstat(f.Path); {
			case err != nil:
			case f.Compression != layout.NoCompression:
				if info.Size == 0 {
					continue // as good as gone; any other size proves nothing
				}
			case f.Scheme != layout.Counted || d.stillBegins(f.Path, head):
				c.sizes[head] = max(c.sizes[head], info.Size)
			}
		}
		if byNumber {
			c.numbers[f.Number] = true
		}
	}
	return nil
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
