package errorlist

import (
	"context"
	"slices"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// showDoubts shows what keeps an empty list from proving that nothing went wrong, although it does not fail the answer.
func (l *lister) showDoubts(ctx context.Context) error {
	for _, doubt := range l.log.DoubtsOn(ctx, l.Request) {
		l.partial = true
		if err := l.Show(reader.Result{Notice: doubt, Informational: true}); err != nil {
			return err
		}
	}
	return nil
}

// noteCompleteAgain adds a note if the groups warn of a vanished worker, and no record is missing any more. The worker may
// only have stood at a breakpoint.
func (l *lister) noteCompleteAgain(ctx context.Context, shown ...groups.Group) error {
	vanished := func(g groups.Group) bool { return len(g.WorkerApps) > 0 }
	if l.partial || !slices.ContainsFunc(shown, vanished) || !l.log.IsIntact(ctx) {
		return nil
	}
	return l.Show(reader.Result{Notice: "a worker vanished, but the log is complete now", Informational: true})
}
