package overview

import (
	"context"
	"slices"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// Context shows a record with n records of its run on each side. A record of a worker's death belongs to another run than the
// dead one; its context is the last 2n records of that. The same holds for the death of a job.
func Context(ctx context.Context, log *reader.Log, ref reader.Ref, n int, show func(reader.Found) error) error {
	var found []reader.Found
	err := log.Around(ctx, ref, n, func(f reader.Found) error {
		f.Line = slices.Clone(f.Line)
		found = append(found, f)
		return nil
	})
	if i := slices.IndexFunc(found, func(f reader.Found) bool { return f.Match }); err == nil && i >= 0 {
		if dead, ok := endingOf(0, found[i].Line).records(ref.Run); ok {
			found = []reader.Found{{Line: found[i].Line, Match: true}}
			err = log.Read(ctx, reader.Request{Filter: dead, Last: 2 * n}, func(f reader.Found) error {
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

// records selects the records of what has ended, unless that is the run of the ending's own record.
func (e ending) records(own string) (f filter.Filter, ok bool) {
	if e.job == "" {
		return filter.Filter{Run: e.run}, e.run != "" && e.run != own
	}
	f.Test = func(line []byte) bool {
		tail, _ := jsonline.ScanTail(line)
		return string(wire.JobOf(tail.Run)) == e.job && string(tail.App) != wire.OwnLogger
	}
	return f, true
}
