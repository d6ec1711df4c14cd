package reader

import (
	"bytes"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A Found is a record that was asked for, or one that stands around it.
type Found struct {
	Line  []byte // without its newline; valid during the call only
	Match bool   // false: it only stands around a match
	Apart bool   // records lie between this one and the one shown before it; of a Query with Around

	// Missed says, in words for people, that records were left out here. There is no Line then.
	Missed string
}

// A shower goes through lines and shows those that are asked for, with those around them.
type shower struct {
	*matcher
	show func(Found) error
	seen *seen // nil: no line can come twice
	skip int   // matches not to show

	before [][]byte // the last lines that were not shown, at most Around
	after  int      // lines still to show behind a match
	apart  bool     // lines were left out since the last one shown
	any    bool     // something was shown
}

func newShower(q Query, show func(Found) error) *shower {
	return &shower{matcher: newMatcher(q), show: show}
}

func (s *shower) missed(what string) error { return s.show(Found{Missed: what}) }

func (s *shower) line(line []byte) error {
	if s.Around == 0 {
		if !s.match(line) || !s.seen.add(line) {
			return nil
		}
		if s.skip > 0 {
			s.skip--
			return nil
		}
		return s.show(Found{Line: line, Match: true})
	}
	if !s.inRange(line) || !s.seen.add(line) {
		return nil
	}
	match := s.wanted(line)
	if match && s.skip > 0 {
		s.skip--
		match = false
	}
	switch {
	case match:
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
	f := Found{Line: line, Match: match, Apart: s.apart && s.any}
	s.apart, s.any = false, true
	return s.show(f)
}

// seen knows how far each run was read: its records stand in the log in order.
type seen struct {
	runs, before map[string]*uint64
	tail         jsonline.TailScanner
}

func newSeen() *seen { return &seen{runs: map[string]*uint64{}} }

// maxSeen is how many runs are known, at least: more than write at the same time.
const maxSeen = 100_000

// add reports whether a line is new.
func (s *seen) add(line []byte) bool {
	if s == nil || !s.tail.Scan(line) {
		return true
	}
	last := s.runs[string(s.tail.Run)]
	if last == nil {
		if last = s.before[string(s.tail.Run)]; last == nil {
			last = new(uint64)
		}
		if len(s.runs) >= maxSeen {
			s.runs, s.before = map[string]*uint64{}, s.runs
		}
		s.runs[string(s.tail.Run)] = last
	}
	if s.tail.Seq <= *last {
		return false
	}
	*last = s.tail.Seq
	return true
}
