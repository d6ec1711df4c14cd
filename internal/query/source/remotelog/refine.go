package remotelog

import (
	"bytes"
	"slices"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/emit"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/source"
)

// A refiner applies what a page cannot: a filter's function, and the job field, which depends on all sources. It narrows the
// page's matches, and their context with them. It also applies Request.Last, which counts the narrowed matches.
type refiner struct {
	narrower *emit.Emitter
	current  source.Result
	output   func(source.Result) error

	last        int // how many matches to hold until flush; 0 passes everything through
	held        []source.Result
	heldMatches int
}

// newRefiner returns nil if a page can apply the whole filter.
func newRefiner(req source.Request, show func(source.Result) error) *refiner {
	f := filter.Filter{CustomMatch: req.Filter.CustomMatch}
	if slices.Contains(req.Filter.Expr.Fields(), wire.JobField) {
		f = req.Filter
	} else if f.CustomMatch == nil {
		return nil
	}
	r := &refiner{output: show, last: max(0, req.Last)}
	matcher := filter.NewMatcher(f)
	narrowed := source.Request{ContextRecords: req.ContextRecords, SkipValidation: true}
	narrowed.Filter.CustomMatch = func(line []byte) bool { return r.current.Match && matcher.Match(line) }
	r.narrower = emit.New(narrowed, source.Sink{Show: r.hold})
	return r
}

func (r *refiner) add(f source.Result) error {
	r.current = f
	r.narrower.Cursor = f.Cursor
	r.narrower.AfterGap = r.narrower.AfterGap || f.AfterGap
	return r.narrower.ProcessLine(f.Line)
}

func (r *refiner) hold(f source.Result) error {
	if r.last == 0 {
		return r.output(f)
	}
	f.Line = bytes.Clone(f.Line)
	r.held = append(r.held, f)
	if f.Match {
		r.heldMatches++
	}
	if r.heldMatches > r.last { // the oldest match is now at most context of the next
		isMatch := func(f source.Result) bool { return f.Match }
		r.held[slices.IndexFunc(r.held, isMatch)].Match = false
		r.heldMatches--
		r.held = r.held[max(0, slices.IndexFunc(r.held, isMatch)-r.narrower.ContextRecords):]
		r.held[0].AfterGap = false
	}
	return nil
}

// flush shows the held records, and passes later ones through. It does nothing on a nil refiner.
func (r *refiner) flush() (err error) {
	if r == nil {
		return nil
	}
	for i := 0; err == nil && i < len(r.held); i++ {
		err = r.output(r.held[i])
	}
	r.held = nil
	r.last = 0
	return err
}
