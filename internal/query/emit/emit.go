// Package emit turns lines into results: it applies a filter, adds context, keeps the last matches and drops duplicates.
package emit

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
	"github.com/logbraid/logbraid/internal/query/source"
)

// An Emitter filters lines, and passes the matches and their context to a sink.
type Emitter struct {
	source.Request
	source.Sink
	State
	Matcher *filter.Matcher
	Seen    *SeenSet      // nil if no line can be read twice
	Cursor  source.Cursor // after the current line

	FailsPrefilter bool // Result.FailsPrefilter of the current line
	FromText       bool // Result.FromText of the current line
	InRunOfRef     bool // the current line is context for Ref, although it may not name that run

	contextBefore [][]byte // the last lines that were not shown, at most ContextRecords
	evicted       int      // how many lines have left contextBefore unshown
}

// State is what an Emitter needs to continue a read, unless it HoldsContext.
type State struct {
	MatchesToSkip int  `json:"skip,omitempty"`         // matches to skip first
	Remaining     int  `json:"remaining"`              // matches to show after those; negative for all
	ContextLeft   int  `json:"context_left,omitempty"` // context lines still to show after a match
	AfterGap      bool `json:"after_gap,omitempty"`    // lines were omitted since the last one shown
	ShownAny      bool `json:"shown_any,omitempty"`    // a line of a request with context was shown
}

// HoldsContext reports whether a later match may yet show lines that were already processed.
func (e *Emitter) HoldsContext() bool { return len(e.contextBefore) > 0 }

// ContextWindow returns the range of the held lines, counted among the processed lines that were not shown. No match can show
// those before begin any more.
func (e *Emitter) ContextWindow() (begin, end int) {
	return e.evicted, e.evicted + len(e.contextBefore)
}

// New returns the emitter for one read.
func New(req source.Request, out source.Sink) *Emitter {
	s := &Emitter{Request: req, Sink: out, Matcher: filter.NewMatcher(req.Filter), Remaining: -1}
	if s.Checker == nil {
		s.Checker = new(jsonline.Picker)
	}
	if out.Wait != nil && !req.Committed {
		s.Seen = NewSeenSet(MaxTrackedRuns)
	}
	return s
}

func (e *Emitter) matches(line []byte) bool {
	if e.Ref.Seq > 0 {
		if seq, _, _ := jsonline.ScanSeq(line); seq != e.Ref.Seq {
			return false
		}
	}
	return e.Matcher.Match(line)
}

// Validate validates the whole of a line that is about to be shown, and counts an invalid one. Checking the ends is not enough:
// a torn line joined to the next one starts and ends like a record.
func (e *Emitter) Validate(line []byte) bool {
	if e.SkipValidation || e.Throttled || e.Checker.Pick(line) {
		return true
	}
	e.Skipped.Invalid++
	return false
}

// ShowFilterNotes shows what the matchers have met, such as values that they could not compare.
func (e *Emitter) ShowFilterNotes(matchers ...*filter.Matcher) error {
	for _, note := range filter.Warnings(matchers...) {
		if err := e.Show(source.Result{Notice: note, OnFilter: true}); err != nil {
			return err
		}
	}
	return nil
}

// ShowNote shows a note that the answer is partial.
func (e *Emitter) ShowNote(note string) error { return e.Show(source.Result{Notice: note}) }

// isNew adds the current line to Seen, and reports whether it is new.
func (e *Emitter) isNew(line []byte) bool {
	return e.Seen == nil || e.Seen.addResult(&source.Result{Line: line, FromText: e.FromText})
}

// admitMatch counts a match, and reports whether it is among those that Request.Last selects.
func (e *Emitter) admitMatch() bool {
	switch {
	case e.MatchesToSkip > 0:
		e.MatchesToSkip--
		return false
	case e.Remaining > 0:
		e.Remaining--
		return true
	}
	return e.Remaining < 0
}

// emitMatch emits a valid line that passes the filter, for a request without context.
func (e *Emitter) emitMatch(line []byte) error {
	if !e.isNew(line) || !e.admitMatch() {
		return nil
	}
	return e.Show(source.Result{Line: line, Match: true, Cursor: e.Cursor, FailsPrefilter: e.FailsPrefilter, FromText: e.FromText})
}

// ProcessLine takes the next record of the log.
func (e *Emitter) ProcessLine(line []byte) error {
	if e.ContextRecords == 0 {
		if !e.matches(line) || !e.Validate(line) {
			return nil
		}
		return e.emitMatch(line)
	}
	inScope := e.InRunOfRef || e.Matcher.InScope(line)
	if !inScope || !e.isNew(line) {
		return nil
	}
	match := e.matches(line)
	if match && !e.Validate(line) {
		return nil
	}
	switch {
	case match && e.admitMatch():
		for _, b := range e.contextBefore {
			if err := e.emit(b, false); err != nil {
				return err
			}
		}
		e.contextBefore = e.contextBefore[:0]
		e.ContextLeft = e.ContextRecords
		return e.emit(line, true)
	case e.ContextLeft > 0:
		e.ContextLeft--
		return e.emit(line, false)
	case len(e.contextBefore) < e.ContextRecords:
		e.contextBefore = append(e.contextBefore, bytes.Clone(line))
	default:
		oldest := e.contextBefore[0]
		copy(e.contextBefore, e.contextBefore[1:])
		e.contextBefore[len(e.contextBefore)-1] = append(oldest[:0], line...)
		e.AfterGap = true
		e.evicted++
	}
	return nil
}

func (e *Emitter) emit(line []byte, match bool) error {
	if !match && !e.Validate(line) {
		return nil
	}
	f := source.Result{Line: line, Match: match, AfterGap: e.AfterGap && e.ShownAny, FromText: e.FromText}
	e.AfterGap = false
	e.ShownAny = true
	return e.Show(f)
}
