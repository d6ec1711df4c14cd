// Package merge reads and follows several sources as one log: by time with each run in order, or one source after another.
package merge

import (
	"context"
	"slices"

	"github.com/logbraid/logbraid/internal/query/emit"
	"github.com/logbraid/logbraid/internal/query/source"
)

// Read is [source.Source.Read] for any number of sources. It shows each record once.
// The exception is another program's file that is named through two pages, or through a page and its path.
func Read(ctx context.Context, targets []source.Target, req source.Request, out source.Sink) error {
	if len(targets) == 1 {
		return targets[0].Read(ctx, req, out)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	out.NewBatch = nil
	req.MayOmitSeq = req.MayOmitSeq && !mayHaveExport(targets) // a record is matched with its export by its whole line
	if !req.Unordered || req.Last != 0 || out.Wait != nil {
		return byTime(ctx, targets, req, out)
	}
	show := emit.NewSeenSet(0).WithDedupe(out.Show)
	textAsExport := mayHaveExport(targets)
	out.Show = func(f source.Result) error {
		f.FromText = f.FromText && !textAsExport
		return show(f)
	}
	for _, read := range source.StartAll(ctx, targets, req, func(int) source.Sink { return out }) {
		if err := read(); err != nil {
			return err
		}
	}
	return nil
}

// mayHaveExport reports whether a text may meet its own export in a merge. The text's records must then count as exported too, or
// they would be shown twice. That takes memory for each record.
// A million such records take about 60 MB.
func mayHaveExport(targets []source.Target) bool {
	return slices.ContainsFunc(targets, func(t source.Target) bool { return t.Source.Describe().MayBeExport() })
}
