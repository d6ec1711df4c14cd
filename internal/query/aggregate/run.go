package aggregate

import (
	"cmp"
	"context"
	"iter"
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
	p := &pipeline{groups: g}
	notes, err := p.scan(ctx, log, req)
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
	batchSize     = 1 << 20
	maxExtractors = 8 // they read one at a time, which cannot feed more
)

// A pipeline spreads the log over extractors. Each takes its turn to read a batch, extracts it beside the others, and adds it
// to the groups in the order of reading. So a batch stays in one processor's cache: handing it over took half as long again.
type pipeline struct {
	groups   *groups
	matchers []*filter.Matcher

	reading sync.Mutex
	resume  func() (struct{}, bool) // the scan, until text is full or the log ends
	text    []byte
	ended   bool
	latest  chan error // gets the result of adding the batch that was read last
}

// scan runs log.Scan as a coroutine of the extractors.
func (p *pipeline) scan(ctx context.Context, log *reader.Log, req reader.Request) (notes []string, err error) {
	f := req.Filter
	req.Filter = filter.Filter{Since: f.Since, Until: f.Until} // the extractors apply the rest
	var stop func()
	p.resume, stop = iter.Pull(func(yield func(struct{}) bool) {
		notes, err = log.Scan(ctx, req, func(line []byte) error {
			if p.text = append(append(p.text, line...), '\n'); len(p.text) >= batchSize && !yield(struct{}{}) {
				return context.Canceled
			}
			return nil
		}, func() (int, error) {
			p.ended = true
			yield(struct{}{}) // until stop, when all batches are added
			return p.groups.invalid, nil
		})
	})
	p.latest = make(chan error, 1)
	p.latest <- nil
	var running sync.WaitGroup
	for range min(runtime.GOMAXPROCS(0), maxExtractors) {
		e := &extractor{Query: p.groups.Query, matcher: filter.NewMatcher(f), picker: jsonline.NewPicker(p.groups.fields...)}
		p.matchers = append(p.matchers, e.matcher)
		running.Go(func() { p.work(e) })
	}
	running.Wait()
	stop()
	return notes, cmp.Or(<-p.latest, err)
}

// work ends with the log, or at the first error, which passes from batch to batch.
func (p *pipeline) work(e *extractor) {
	var b batch
	for err := error(nil); err == nil; {
		before, added := p.read(&b)
		if added == nil {
			return
		}
		e.extract(&b)
		if err = <-before; err == nil {
			err = p.groups.addBatch(&b)
		}
		added <- err
	}
}

// read fills b. It returns the channels for the result of the batch before it and for its own; nil if the log has ended.
func (p *pipeline) read(b *batch) (before <-chan error, own chan<- error) {
	p.reading.Lock()
	defer p.reading.Unlock()
	if p.ended {
		return nil, nil
	}
	p.text = b.text[:0]
	if _, more := p.resume(); !more {
		p.ended = true
	}
	b.text, before, p.latest = p.text, p.latest, make(chan error, 1)
	return before, p.latest
}
