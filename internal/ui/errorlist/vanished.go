package errorlist

import (
	"context"
	"slices"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// noteCompleteAgain adds a note if the groups warn of a vanished worker, and no record is missing any more. The worker may
// only have stood at a breakpoint.
func (l *lister) noteCompleteAgain(ctx context.Context, shown ...groups.Group) error {
	vanished := func(g groups.Group) bool { return len(g.WorkerApps) > 0 }
	if !slices.ContainsFunc(shown, vanished) || l.log.AllExternal() {
		return nil
	}
	v, err := l.readVerdict(ctx)
	// Without a verdict the warning stands. An accepted finding may be about that very worker.
	if complete := err == nil && v.Complete() && v.Accepted == nil; !complete {
		return nil
	}
	return l.Show(reader.Result{Notice: "a worker vanished, but the log is complete now", Informational: true})
}
