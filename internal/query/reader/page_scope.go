package reader

import (
	"context"

	"github.com/logbraid/logbraid/internal/query/filter"
)

// A PageScope caches the related values and the job's location across the pages of a search, since finding them can take a
// read of the whole log. The zero value is ready to use.
type PageScope struct {
	related *filter.Filter

	files    [3]uint32 // the cache key of the fields below: the number of files, and the heads of the first and last
	from, to position
	skipper  skipper
	filter   filter.Filter // includes the test for the job
}

// relate resolves Filter.Related and Filter.JobOf, once.
func (c *PageScope) relate(ctx context.Context, l *Log, req Request) (Request, error) {
	if c.related == nil {
		resolved, _, err := l.Relate(ctx, req)
		if err == nil {
			resolved.Filter, err = l.DeriveJob(ctx, resolved.Filter)
		}
		if err != nil {
			return req, err
		}
		c.related = &resolved.Filter
	}
	req.Filter = *c.related
	return req, nil
}

// locate finds the span and the filter of a request. It recomputes them only after a rotation or deletion.
func (c *PageScope) locate(ctx context.Context, l *Log, req Request, all []part) error {
	last := all[len(all)-1]
	files := [3]uint32{uint32(len(all)), all[0].head(), last.head()}
	if files == c.files {
		return nil
	}
	sources, err := l.withJob(ctx, &req, false)
	if err != nil {
		return err
	}
	size, packed := last.stat()
	r := &reader{source: sources[0], emitter: newEmitter(req, output{skipped: new(skipped)})}
	s, err := r.locate(ctx, all)
	if err != nil {
		return err
	}
	if req.Job != "" && s.to == wholeOf(all).to && !packed {
		s.to.offset = size // records appended later may belong to another job
	}
	c.files, c.from, c.to, c.skipper, c.filter = files, s.from, s.to, s.skipper, r.Filter
	return nil
}
