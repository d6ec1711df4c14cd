package errorlist

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/query/remote"
)

// checkTimeout limits a check that may have to read more of the log than the question does.
const checkTimeout = 3 * time.Second

// showDoubts shows what keeps an empty list from proving that nothing went wrong, unless a note has shown that already.
func (l *lister) showDoubts(ctx context.Context) error {
	if l.Request.Answer.Partial() {
		return nil
	}
	doubts, err := l.doubts(ctx)
	if err != nil {
		return err
	}
	for _, doubt := range doubts {
		l.partial = true
		err = cmp.Or(err, l.Show(reader.Result{Notice: doubt, Informational: true}))
	}
	if l.filtered {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, checkTimeout)
		defer cancel()
	}
	damage, _ := l.log.Unreadable(ctx, l.Request.Filter.Since) // the read has reported a log that fails
	for _, note := range damage {
		l.partial = true
		err = cmp.Or(err, l.showOwnNote(reader.Result{Notice: note, Informational: l.filtered})) // it may be in another part
	}
	return err
}

// doubts returns each log's doubts, unless the logs are complete together. After a failover, one has the rest of the other's runs.
func (l *lister) doubts(ctx context.Context) ([]string, error) {
	doubts := slices.Compact(l.log.DoubtsOn(ctx, l.Request))
	if len(doubts) == 0 || len(l.log.Sources()) == 1 {
		return doubts, nil
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	complete, err := overview.IsComplete(ctx, l.Dirs)
	switch {
	case complete:
		return nil, nil
	case errors.Is(err, remote.ErrUnavailable) && ctx.Err() == nil: // a read that is cut short fails
		return nil, err
	}
	return doubts, nil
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
