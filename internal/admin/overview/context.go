package overview

import (
	"context"
	"slices"

	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// Context shows a record with n records of its run on each side. A record of a worker's death belongs to another run than the
// dead one; its context is the last 2n records of that.
func Context(ctx context.Context, log *reader.Log, ref reader.Ref, n int, show func(reader.Found) error) error {
	var found []reader.Found
	err := log.Around(ctx, ref, n, func(f reader.Found) error {
		f.Line = slices.Clone(f.Line)
		found = append(found, f)
		return nil
	})
	if i := slices.IndexFunc(found, func(f reader.Found) bool { return f.Match }); err == nil && i >= 0 {
		if run := endingOf(0, found[i].Line).run; run != "" && run != ref.Run {
			found = []reader.Found{{Line: found[i].Line, Match: true}}
			err = log.Read(ctx, reader.Request{Filter: filter.Filter{Run: run}, Last: 2 * n}, func(f reader.Found) error {
				f.Match = false
				return show(f)
			})
		}
	}
	for i := 0; err == nil && i < len(found); i++ {
		err = show(found[i])
	}
	return err
}
