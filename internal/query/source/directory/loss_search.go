package directory

import (
	"context"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/query/emit"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/needle"
	"github.com/logbraid/logbraid/internal/query/source"
	"github.com/logbraid/logbraid/internal/store/verify"
	"github.com/logbraid/logbraid/pkg/record"
)

// A lossSearch implements [source.LossSearch].
type lossSearch struct {
	evidence
	question question
	joined   bool                 // the read for the answer has supplied the records
	open     []verify.OpenFinding // the reported losses since the last acceptance
}

// Note implements [source.LossSearch].
func (s *lossSearch) Note(ctx context.Context) string {
	s.question = s.newQuestion(ctx, s.question.Question) // the context of Caveats has ended, and the job is not looked up yet
	if !s.joined {
		_ = s.source.Read(ctx, s.request(), s.sink()) // the read for the answer reports the error
	}
	failing, _ := s.findingsOn(ctx, s.question, s.open, false)
	return s.lostNote(failing)
}

// request selects the records that may report a loss, or its acceptance. Either may come long after the question's period.
func (s *lossSearch) request() source.Request {
	since, _ := s.question.period()
	if j := s.question.job(); j != nil && j.started.After(since) {
		since = j.started
	}
	own := filter.Filter{Loggers: []string{wire.OwnLogger}, Since: since}
	return source.Request{Filter: own, SkipValidation: true}
}

func (s *lossSearch) sink() source.Sink {
	return source.Sink{Skipped: new(source.SkipCounts), Show: func(r source.Result) error {
		rec, _ := record.Parse(r.Line)
		if f, ok := verify.ReportedLoss(rec.Identity, r.Line, rec.Seq); ok {
			s.open = append(s.open, f)
		} else if rec.Msg == wire.MsgFindingsAccepted {
			s.open = nil
		}
		return nil
	}}
}

// joinLossSearch makes the read supply the records for its answer's search of this source, if there is one. That takes all text from
// the start of the period on, which the read of a job or of related records does not search.
func (r *reader) joinLossSearch() {
	s, ok := r.Answer.LossSearch(r.source.Path).(*lossSearch)
	if !ok || s.question.Job != "" || s.question.AnyTime {
		return
	}
	s.joined = true
	s.open = nil // a merge reads twice
	if !r.Filter.Until.IsZero() {
		r.skipper = skipper{}
	}
	r.losses = s.newFinder()
}

// A lossFinder finds the records for a lossSearch in blocks of lines. It is not safe for concurrent use. A nil one does nothing.
type lossFinder struct {
	of       *lossSearch
	logger   *needle.Needle // rules out most blocks, at a fraction of the searcher's cost
	searcher searcher
	found    source.Batch
}

func (s *lossSearch) newFinder() *lossFinder {
	e := emit.New(s.request(), s.sink())
	var logger []needle.ByteSet
	for _, b := range []byte(wire.OwnLogger) {
		logger = append(logger, needle.AnyOf(b))
	}
	return &lossFinder{s, needle.New(logger...), searcher{scanner: filter.NewScanner(e.Filter), matcher: e.Matcher}, e.MakeBatch()}
}

func (f *lossFinder) search(block []byte) {
	if f != nil && f.logger.Index(block) < len(block) {
		f.searcher.search(block, f.found, new(source.SkipCounts))
	}
}

// flush passes on what was found. The goroutine that reads the log calls it, in log order.
func (f *lossFinder) flush() {
	if f != nil {
		_ = f.found.Flush() // the sink cannot fail
	}
}
