package collector

import (
	"cmp"
	"sync"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/ring"
)

// A start packs old closed runs: see journal.Packed. They count as evicted, but what they resend is still recognised.

// inUse returns the test for runs that stay in the table, since a job adds up its totals from Stats.Runs: those of the
// job that starts the collector, and of each job that has a buffer file in the directory.
func inUse(dir, own string) func(run string) bool {
	job := func(run string) string { return cmp.Or(wire.JobOf(run), run) }
	jobs := sync.OnceValue(func() map[string]bool {
		jobs := map[string]bool{job(own): true}
		for _, f := range ring.Readable(layout.BufferDirs(dir), "") {
			jobs[job(f.Info.Identity.Run)] = true
		}
		return jobs
	})
	return func(run string) bool { return jobs()[job(run)] }
}

// find returns a run of the table, or a copy of a packed one; nil if it is not known. Only the writer may call it
// without the lock.
func (t *table) find(id string) *run {
	if r := t.runs[id]; r != nil {
		return r
	}
	stored, ok := t.packed.Run(id)
	if !ok {
		return nil
	}
	r := t.runOf(id, stored)
	r.packed = true
	return r
}

// unpack subtracts a packed run from the evicted totals, in the group in which it continues after its end.
func (w *writer) unpack(g *group, r *run) {
	e := &w.changeHistory(g).Evicted
	e.Runs--
	e.Logged -= r.done.last
}
