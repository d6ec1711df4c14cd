package errorlist

import (
	"context"
	"fmt"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/query/reader"
)

const contextRecords = 5 // on each side

// showContext prints a group's example among its neighbours. If other processes logged some of those, the last records of its own
// follow, except in JSON, which has no headings to separate the two lists.
func (l *lister) showContext(ctx context.Context, g *groups.Group) error {
	around, err := overview.ReadExampleContext(ctx, l.log, g, contextRecords)
	if err != nil {
		return err
	}
	if err := l.showAll(around.Records); err != nil {
		return err
	}
	if l.JSON || around.Process == nil {
		return nil
	}
	history, err := around.Process.ReadHistory(ctx, l.log, 2*contextRecords)
	if err != nil {
		return err
	}
	fmt.Fprintf(l.Out, "\nthe last records of pid %s in this run, up to that record:\n", around.Process.PID())
	return l.showAll(history)
}

func (l *lister) showAll(results []reader.Result) error {
	for _, f := range results {
		if err := l.Show(f); err != nil {
			return err
		}
	}
	return nil
}
