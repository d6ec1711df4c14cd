package aggregate

import (
	"context"
	"slices"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/reader"
)

// Run executes a query over the records that req selects.
func Run(ctx context.Context, log *reader.Log, req reader.Request, q Query) (*Result, error) {
	ends := q.separateJobLength(req.Filter.Extract.JobLengthFields())
	g := newGroups(&q)
	g.ends = ends
	req.Filter = req.Filter.Showing(q.fields...)
	for _, t := range q.arguments() {
		if slices.Contains(t.condition.Fields(), wire.JobField) {
			req.Filter = req.Filter.Showing(wire.JobField)
		}
	}
	var extractors []*extractor
	notes, err := log.Gather(ctx, req, func() reader.Batch {
		e := newExtractor(g, req.Filter.Extract)
		extractors = append(extractors, e)
		return e
	})
	if err != nil {
		return nil, err
	}
	leftOut, err := g.addJobEnds()
	if err != nil {
		return nil, err
	}
	return g.result(ctx, log, req.Filter, slices.Concat(notes, conditionNotes(extractors), leftOut))
}
