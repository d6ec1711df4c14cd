package reader

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
)

// A Result is a matching record, a context record, or a note.
type Result struct {
	Line     []byte // without its newline; valid during the call only
	Match    bool   // false for a context record
	AfterGap bool   // with Request.ContextRecords: records were omitted between the previous one and this one
	Cursor   Cursor // with Request.Committed: the cursor after this record
	// FailsPrefilter means that the record cannot pass the request's Prefilter. One that is not ruled out may still fail it.
	// If it is set, Line may be only the record's trailer.
	FailsPrefilter bool

	// Notice is a note for the user: that records were skipped here, or why none matched. If it is set, Line is nil.
	Notice string
	// Informational means that Notice only explains how the time range was interpreted. No requested record was skipped.
	Informational bool
}

// An emitter filters lines, and passes the matches and their context to a sink.
type emitter struct {
	Request
	resultSink
	matcher       *filter.Matcher
	seen          *seenSet // nil if no line can be read twice
	cursor        Cursor   // after the current line
	matchesToSkip int      // matches to skip first
	remaining     int      // matches to show after those; negative for all

	failsPrefilter bool // Result.FailsPrefilter of the current line

	contextBefore [][]byte // the last lines that were not shown, at most ContextRecords
	contextLeft   int      // context lines still to show after a match
	afterGap      bool     // lines were omitted since the last one shown
	shownAny      bool     // emit has shown a line
}

func newEmitter(req Request, out resultSink) *emitter {
	s := &emitter{Request: req, resultSink: out, matcher: filter.NewMatcher(req.Filter), remaining: -1}
	if s.Checker == nil {
		s.Checker = new(jsonline.Picker)
	}
	if out.wait != nil && !req.Committed {
		s.seen = newSeenSet(maxTrackedRuns)
	}
	return s
}

func showNotes(show func(Result) error, notes []string) error {
	for _, note := range notes {
		if err := show(Result{Notice: note}); err != nil {
			return err
		}
	}
	return nil
}

func showInfo(show func(Result) error, note string) error {
	if note == "" {
		return nil
	}
	return show(Result{Notice: note, Informational: true})
}

func (e *emitter) matches(line []byte) bool {
	if e.ref.Seq > 0 {
		if seq, _, _ := jsonline.ScanSeq(line); seq != e.ref.Seq {
			return false
		}
	}
	return e.matcher.Match(line)
}

// validate validates the whole of a line that is about to be shown, and counts an invalid one. Checking the ends is not enough:
// a torn line joined to the next one starts and ends like a record.
func (e *emitter) validate(line []byte) bool {
	if e.skipValidation || e.Throttled || e.Checker.Pick(line) {
		return true
	}
	e.skipped.invalid++
	return false
}

func (e *emitter) showNote(note string) error { return e.show(Result{Notice: note}) }

// admitMatch counts a match, and reports whether it is among those that Request.Last selects.
func (e *emitter) admitMatch() bool {
	switch {
	case e.matchesToSkip > 0:
		e.matchesToSkip--
		return false
	case e.remaining > 0:
		e.remaining--
		return true
	}
	return e.remaining < 0
}

// emitMatch emits a valid line that passes the filter, for a request without context.
func (e *emitter) emitMatch(line []byte) error {
	if !e.seen.add(line) || !e.admitMatch() {
		return nil
	}
	return e.show(Result{Line: line, Match: true, Cursor: e.cursor, FailsPrefilter: e.failsPrefilter})
}

func (e *emitter) processLine(line []byte) error {
	if e.ContextRecords == 0 {
		if !e.matches(line) || !e.validate(line) {
			return nil
		}
		return e.emitMatch(line)
	}
	if !e.matcher.InScope(line) || !e.seen.add(line) {
		return nil
	}
	match := e.matches(line)
	if match && !e.validate(line) {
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
		e.contextLeft = e.ContextRecords
		return e.emit(line, true)
	case e.contextLeft > 0:
		e.contextLeft--
		return e.emit(line, false)
	case len(e.contextBefore) < e.ContextRecords:
		e.contextBefore = append(e.contextBefore, bytes.Clone(line))
	default:
		oldest := e.contextBefore[0]
		copy(e.contextBefore, e.contextBefore[1:])
		e.contextBefore[len(e.contextBefore)-1] = append(oldest[:0], line...)
		e.afterGap = true
	}
	return nil
}

func (e *emitter) emit(line []byte, match bool) error {
	if !match && !e.validate(line) {
		return nil
	}
	f := Result{Line: line, Match: match, AfterGap: e.afterGap && e.shownAny}
	e.afterGap = false
	e.shownAny = true
	return e.show(f)
}
