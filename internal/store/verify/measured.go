package verify

import (
	"context"
	"slices"

	"github.com/logbraid/logbraid/internal/store/journal"
	"github.com/logbraid/logbraid/internal/store/layout"
)

// takeMeasured replaces read if each file has exactly the bytes and records that were committed to it. The verdict then
// rests on the journal and the catalog, as a running collector's does. If it returns false, it has changed nothing.
func (d *directory) takeMeasured(ctx context.Context, o Options) bool {
	accountsForAll := d.journaled && !d.state.Rebuilt && len(d.state.Runs) > 0
	if o.Measure == nil || !accountsForAll || len(d.logs) != 1 {
		return false
	}
	l := *d.logs[0]
	all := d.state.Generations(l.Name)
	for _, m := range o.Measure(ctx, l.Path) {
		i := slices.IndexFunc(all, func(g journal.Generation) bool { return isExactly(m, g) })
		switch {
		case i >= 0:
			l.files = append(l.files, m.File)
			l.read = append(l.read, File{Name: m.Path, Bytes: m.Bytes, head: all[i].Head, counted: all[i].Lines})
			all = slices.Delete(all, i, i+1) // a second copy must not match
		case m.Bytes > 0 || m.Active == nil:
			return false
		}
	}
	if len(l.files) == 0 || len(all) > 0 {
		return false
	}
	d.logs[0], d.reach = &l, orderOnly
	return true
}

func isExactly(m layout.Measured, g journal.Generation) bool {
	same := m.Head == g.Head
	if m.Scheme == layout.Own {
		same = m.Number == g.Gen
	}
	counted := g.Base == 0 && !g.Cut
	whole := m.Bytes == g.Size && uint64(m.Lines) == g.Lines
	return same && counted && whole
}
