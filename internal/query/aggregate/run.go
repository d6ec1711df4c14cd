package aggregate

import (
	"context"
	"runtime"
	"slices"
	"sync"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/store/reader"
)

// Run answers a query over the records that req selects.
func Run(ctx context.Context, log *reader.Log, req reader.Request, q Query) (*Result, error) {
	g, asked := newGroups(&q), req.Filter
	p := newPipeline(g, asked)
	defer p.stop()
	req.Filter = filter.Filter{Since: asked.Since, Until: asked.Until} // the extractors apply the rest
	notes, err := log.Scan(ctx, req, p.add, p.finish)
	if err != nil {
		return nil, err
	}
	r := &Result{Columns: q.columns, Keys: q.keys, Rows: g.rows()}
	if g.records > 0 {
		asked = filter.Filter{}
	}
	hints, err := log.Explain(ctx, filter.NewHints(asked, g.absent(r.Rows)...))
	r.Notes = append([]string{}, slices.Concat(notes, filter.Misfits(p.matchers...), g.notNumbers(), hints)...)
	if q.limit > 0 {
		r.Rows = r.Rows[:min(q.limit, len(r.Rows))]
	}
	return r, err
}

const (
	batchSize     = 256 << 10
	maxExtractors = 8 // one reader cannot feed more
)

// A pipeline spreads batches over extractors. Its caller reads the files, and adds the finished batches to the groups in order.
//
//	add ──> work ──> extractor, extractor, ...
//	 └────> pending ──> groups
type pipeline struct {
	groups   *groups
	filling  *batch
	work     chan *batch
	pending  chan *batch
	matchers []*filter.Matcher
	running  sync.WaitGroup
}

func newBatch() *batch { return &batch{extracted: make(chan struct{}, 1)} }

func newPipeline(g *groups, f filter.Filter) *pipeline {
	n := min(runtime.GOMAXPROCS(0), maxExtractors)
	p := &pipeline{groups: g, filling: newBatch(), work: make(chan *batch, 4*n), pending: make(chan *batch, 4*n)}
	for range n {
		e := &extractor{Query: g.Query, matcher: filter.NewMatcher(f), picker: jsonline.NewPicker(g.fields...)}
		p.matchers = append(p.matchers, e.matcher)
		p.running.Go(func() {
			for b := range p.work {
				e.extract(b)
				b.extracted <- struct{}{}
			}
		})
	}
	return p
}

func (p *pipeline) add(line []byte) error {
	if p.filling.text = append(append(p.filling.text, line...), '\n'); len(p.filling.text) < batchSize {
		return nil
	}
	if p.submit(); len(p.pending) == cap(p.pending) {
		return p.collect()
	}
	p.filling = newBatch()
	return nil
}

func (p *pipeline) submit() {
	p.work <- p.filling
	p.pending <- p.filling
}

// collect adds the oldest batch to the groups, and makes it the one to fill.
func (p *pipeline) collect() error {
	b := <-p.pending
	<-b.extracted
	p.filling, b.text = b, b.text[:0]
	return p.groups.addBatch(b)
}

func (p *pipeline) finish() (invalid int, err error) {
	for p.submit(); err == nil && len(p.pending) > 0; {
		err = p.collect()
	}
	return p.groups.invalid, err
}

func (p *pipeline) stop() {
	close(p.work)
	p.running.Wait()
}
