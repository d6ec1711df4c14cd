package aggregate

import (
	"context"

	"github.com/logbraid/logbraid/internal/query/reader"
)

// Run answers a query over the records that req selects.
func Run(ctx context.Context, log *reader.Log, req reader.Request, q Query) (*Result, error) {
	g := newGroups(&q)
	req.Filter = req.Filter.Showing(q.fields...)
	var extractors []*extractor
	notes, err := log.Gather(ctx, req, func() reader.Batch {
		e := newExtractor(g, req.Filter.Extract)
		extractors = append(extractors, e)
		return e
	})
	if err != nil {
		return nil, err
	}
	return g.result(ctx, log, req.Filter, append(notes, misfits(extractors)...))
}
