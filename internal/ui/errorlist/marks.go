package errorlist

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/internal/admin/marks"
	"github.com/logbraid/logbraid/internal/admin/overview"
	"github.com/logbraid/logbraid/internal/base/awake"
	"github.com/logbraid/logbraid/internal/query/reader"
	"github.com/logbraid/logbraid/internal/query/remote"
)

// A follower reads the marks again, since they change. It does so rarely, and without a retry: a page that is down must not hold
// up the lines of the others.
const (
	marksMaxAge         = 5 * time.Second
	marksRefreshTimeout = 2 * time.Second
)

// newMarker returns a function that marks snapshots as muted, resolved or back. Marks that cannot be read get one note, which does
// not change the exit code.
func (l *lister) newMarker(ctx context.Context) func([]groups.Group) error {
	var index marks.Index
	var notes []string
	var readAt time.Time
	return func(list []groups.Group) (err error) {
		shown := notes
		if readAt.IsZero() {
			index, notes = overview.ReadMarks(ctx, l.Dirs, remote.QuestionRetry)
			readAt = time.Now()
		} else if time.Since(readAt) > marksMaxAge {
			brief, cancel := awake.WithTimeout(ctx, marksRefreshTimeout)
			defer cancel()
			index, notes = overview.ReadMarks(brief, l.Dirs, 0)
			readAt = time.Now()
		}
		index.Apply(list, l.now())
		for _, note := range notes {
			if !slices.Contains(shown, note) && ctx.Err() == nil {
				err = cmp.Or(err, l.Show(reader.Result{Notice: note, Informational: true}))
			}
		}
		return err
	}
}
