package reader

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/query/filter"
)

// A Found is a record that was asked for, or one that stands around it.
type Found struct {
	Line  []byte // without its newline; valid during the call only
	Match bool   // false: it only stands around a match
	Apart bool   // records lie between this one and the one shown before it; of a Request with Around
	At    Cursor // behind it; of a Request with Committed
	// RuledOut says that the record cannot pass the request's Sift. One that is not ruled out may still fail it.
	RuledOut bool

	// Missed says, in words for people, that records were left out here, or why none matched. There is no Line then.
	Missed string
	// Remark says that Missed only shows how the time range was read: no record that was asked for is left out.
	Remark bool
}

// A shower goes through lines and shows those that are asked for, with those around them.
type shower struct {
	Request
	output
	matcher *filter.Matcher
	checker jsonline.Picker
	seen    *seen  // nil: no line can come twice
	at      Cursor // behind the current line
	skip    int    // matches not to show
	left    int    // matches to show after those; negative: all

	ruledOut bool // the current line

	before [][]byte // the last lines that were not shown, at most Around
	after  int      // lines still to show behind a match
	apart  bool     // lines were left out since the last one shown
	any    bool     // something was shown
}

func newShower(req Request, out output) *shower {
	s := &shower{Request: req, output: out, matcher: filter.NewMatcher(req.Filter), left: -1}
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

func (s *shower) matches(line []byte) bool {
	if s.ref.Seq > 0 {
		if seq, _, _ := jsonline.ScanSeq(line); seq != s.ref.Seq {
			return false
		}
	}
	return s.matcher.Match(line)
}

// valid checks the middle of a line that is about to be shown: a torn line and the next begin and end like one record.
func (s *shower) valid(line []byte) bool {
	if s.unchecked || s.Light || s.checker.Pick(line) {
		return true
	}
	s.skipped.invalid++
	return false
}

func (s *shower) missed(what string) error { return s.show(Found{Missed: what}) }

// inTail counts a match, and reports whether it is one of those to show.
func (s *shower) inTail() bool {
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

// matched takes a valid line that passes the filter, of a request without context.
func (s *shower) matched(line []byte) error {
	switch {
	case !s.seen.add(line), !s.inTail():
		return nil
	case s.match != nil:
		return s.match(line)
	}
	return s.show(Found{Line: line, Match: true, At: s.at, RuledOut: s.ruledOut})
}

func (s *shower) line(line []byte) error {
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

func (s *shower) put(line []byte, match bool) error {
	if !match && !s.valid(line) {
		return nil
	}
	f := Found{Line: line, Match: match, Apart: s.apart && s.any}
	s.apart, s.any = false, true
	return s.show(f)
}
