package errorlist

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// indexTimeout limits the search for damage if the question is about a part of the log, since the rest may not be indexed yet.
const indexTimeout = 3 * time.Second

// showDoubts shows what keeps an empty list from proving that nothing went wrong, unless a note has shown that already.
func (l *lister) showDoubts(ctx context.Context) (err error) {
	if l.Request.Answer.Partial() {
		return nil
	}
	for _, doubt := range l.log.DoubtsOn(ctx, l.Request) {
		l.partial = true
		err = cmp.Or(err, l.Show(reader.Result{Notice: doubt, Informational: true}))
	}
	if l.filtered {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, indexTimeout)
		defer cancel()
	}
	damage, _ := l.log.Unreadable(ctx, l.Request.Filter.Since) // the read has reported a log that fails
	for _, note := range damage {
		l.partial = true
		err = cmp.Or(err, l.showOwnNote(reader.Result{Notice: note, Informational: l.filtered})) // it may be in another part
	}
	return err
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
