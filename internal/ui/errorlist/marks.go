package errorlist

import (
	"cmp"
	"context"
	"slices"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/query/remote"
)

// newMarker returns a function that marks snapshots as muted, resolved or back. It reads the marks at each call, because they
// change while a follower runs. Marks that cannot be read get one note, which does not change the exit code.
func (l *lister) newMarker(ctx context.Context) func([]groups.Group) error {
	var shown []string
	return func(list []groups.Group) (err error) {
		marks, notes := overview.ReadMarks(ctx, l.Dirs, remote.QuestionRetry)
		marks.Apply(list, l.now())
		for _, note := range notes {
			if !slices.Contains(shown, note) && ctx.Err() == nil {
				err = cmp.Or(err, l.Show(reader.Result{Notice: note, Informational: true}))
			}
		}
		shown = notes
		return err
	}
}
