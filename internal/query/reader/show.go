package reader

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
)

// A Found is a matching record, a context record, or a note.
type Found struct {
	Line  []byte // without its newline; valid during the call only
	Match bool   // false for a context record
	Apart bool   // with Request.Around: records were omitted between the previous one and this one
	At    Cursor // with Request.Committed: the cursor after this record
	// RuledOut means that the record cannot pass the request's Sift. One that is not ruled out may still fail it.
	RuledOut bool

	// Missed is a note for the user: that records were skipped here, or why none matched. If it is set, Line is nil.
	Missed string
	// Remark means that Missed only explains how the time range was interpreted. No requested record was skipped.
	Remark bool
}

// An emitter filters lines, and passes the matches and their context to an output.
type emitter struct {
	Request
	output
	matcher *filter.Matcher
	checker jsonline.Picker
	seen    *seen  // nil if no line can be read twice
	at      Cursor // after the current line
	skip    int    // matches to skip first
	left    int    // matches to show after those; negative for all

	ruledOut bool // Found.RuledOut of the current line

	before   [][]byte // the last lines that were not shown, at most Around
	after    int      // context lines still to show after a match
	apart    bool     // lines were omitted since the last one shown
	shownAny bool     // put has shown a line
}

func newEmitter(req Request, out output) *emitter {
	s := &emitter{Request: req, output: out, matcher: filter.NewMatcher(req.Filter), left: -1}
	if out.wait != nil && !req.Committed {
		s.seen = newSeen(maxFollowed)
	}
	return s
}

func showNotes(show func(Found) error, notes []string) error {
	for _, note := range notes {
		if err := show(Found{Missed: note}); err != nil {
			return err
		}
	}
	return nil
}

func showRemark(show func(Found) error, remark string) error {
	if remark == "" {
		return nil
	}
	return show(Found{Missed: remark, Remark: true})
}

func (s *emitter) matches(line []byte) bool {
	if s.ref.Seq > 0 {
		if seq, _, _ := jsonline.ScanSeq(line); seq != s.ref.Seq {
			return false
		}
	}
	return s.matcher.Match(line)
}

// valid validates the whole of a line that is about to be shown, and counts an invalid one. Checking the ends is not enough:
// a torn line joined to the next one starts and ends like a record.
func (s *emitter) valid(line []byte) bool {
	if s.unchecked || s.Light || s.checker.Pick(line) {
		return true
	}
	s.skipped.invalid++
	return false
}

func (s *emitter) missed(what string) error { return s.show(Found{Missed: what}) }

// inTail counts a match, and reports whether it is among those that Request.Last selects.
func (s *emitter) inTail() bool {
	switch {
	case s.skip > 0:
		s.skip--
		return false
	case s.left > 0:
		s.left--
		return true
	}
	return s.left < 0
}

// matched emits a valid line that passes the filter, for a request without context.
func (s *emitter) matched(line []byte) error {
	switch {
	case !s.seen.add(line), !s.inTail():
		return nil
	case s.match != nil:
		return s.match(line)
	}
	return s.show(Found{Line: line, Match: true, At: s.at, RuledOut: s.ruledOut})
}

func (s *emitter) line(line []byte) error {
	if s.Around == 0 {
		if !s.matches(line) || !s.valid(line) {
			return nil
		}
		return s.matched(line)
	}
	if !s.matcher.InScope(line) || !s.seen.add(line) {
		return nil
	}
	match := s.matches(line)
	if match && !s.valid(line) {
		return nil
	}
	switch {
	case match && s.inTail():
		for _, b := range s.before {
			if err := s.put(b, false); err != nil {
				return err
			}
		}
		s.before, s.after = s.before[:0], s.Around
		return s.put(line, true)
	case s.after > 0:
		s.after--
		return s.put(line, false)
	case len(s.before) < s.Around:
		s.before = append(s.before, bytes.Clone(line))
	default:
		oldest := s.before[0]
		copy(s.before, s.before[1:])
		s.before[len(s.before)-1] = append(oldest[:0], line...)
		s.apart = true
	}
	return nil
}

func (s *emitter) put(line []byte, match bool) error {
	if !match && !s.valid(line) {
		return nil
	}
	f := Found{Line: line, Match: match, Apart: s.apart && s.shownAny}
	s.apart, s.shownAny = false, true
	return s.show(f)
}
