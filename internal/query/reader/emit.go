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

func (s *emitter) matches(line []byte) bool {
	if s.ref.Seq > 0 {
		if seq, _, _ := jsonline.ScanSeq(line); seq != s.ref.Seq {
			return false
		}
	}
	return s.matcher.Match(line)
}

// validate validates the whole of a line that is about to be shown, and counts an invalid one. Checking the ends is not enough:
// a torn line joined to the next one starts and ends like a record.
func (s *emitter) validate(line []byte) bool {
	if s.skipValidation || s.Throttled || s.Checker.Pick(line) {
		return true
	}
	s.skipped.invalid++
	return false
}

func (s *emitter) showNote(note string) error { return s.show(Result{Notice: note}) }

// admitMatch counts a match, and reports whether it is among those that Request.Last selects.
func (s *emitter) admitMatch() bool {
	switch {
	case s.matchesToSkip > 0:
		s.matchesToSkip--
		return false
	case s.remaining > 0:
		s.remaining--
		return true
	}
	return s.remaining < 0
}

// emitMatch emits a valid line that passes the filter, for a request without context.
func (s *emitter) emitMatch(line []byte) error {
	if !s.seen.add(line) || !s.admitMatch() {
		return nil
	}
	return s.show(Result{Line: line, Match: true, Cursor: s.cursor, FailsPrefilter: s.failsPrefilter})
}

func (s *emitter) processLine(line []byte) error {
	if s.ContextRecords == 0 {
		if !s.matches(line) || !s.validate(line) {
			return nil
		}
		return s.emitMatch(line)
	}
	if !s.matcher.InScope(line) || !s.seen.add(line) {
		return nil
	}
	match := s.matches(line)
	if match && !s.validate(line) {
		return nil
	}
	switch {
	case match && s.admitMatch():
		for _, b := range s.contextBefore {
			if err := s.emit(b, false); err != nil {
				return err
			}
		}
		s.contextBefore, s.contextLeft = s.contextBefore[:0], s.ContextRecords
		return s.emit(line, true)
	case s.contextLeft > 0:
		s.contextLeft--
		return s.emit(line, false)
	case len(s.contextBefore) < s.ContextRecords:
		s.contextBefore = append(s.contextBefore, bytes.Clone(line))
	default:
		oldest := s.contextBefore[0]
		copy(s.contextBefore, s.contextBefore[1:])
		s.contextBefore[len(s.contextBefore)-1] = append(oldest[:0], line...)
		s.afterGap = true
	}
	return nil
}

func (s *emitter) emit(line []byte, match bool) error {
	if !match && !s.validate(line) {
		return nil
	}
	f := Result{Line: line, Match: match, AfterGap: s.afterGap && s.shownAny}
	s.afterGap, s.shownAny = false, true
	return s.show(f)
}
