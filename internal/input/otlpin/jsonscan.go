package otlpin

import (
	"bytes"
	"fmt"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A scanner reads JSON in one pass. It validates only the structure that it is asked to read: invalid UTF-8, a bare NaN or
// deep nesting in one record must not fail the others. After the first error, objects and arrays appear empty.
type scanner struct {
	text []byte
	pos  int
	err  error
}

func (s *scanner) failExpected(what string) {
	if s.err == nil {
		s.err = fmt.Errorf("not a JSON object: expected %s at byte %d", what, s.pos)
	}
}

// peek returns the next byte that is not a space, or 0 at the end.
func (s *scanner) peek() byte {
	s.pos = jsonline.SkipSpace(s.text, s.pos)
	if s.pos == len(s.text) {
		return 0
	}
	return s.text[s.pos]
}

func (s *scanner) accept(c byte) bool {
	if s.peek() != c {
		return false
	}
	s.pos++
	return true
}

// scanElements reads the next array or object. element must read one element.
func (s *scanner) scanElements(closing byte, element func()) {
	s.pos++
	if s.accept(closing) {
		return
	}
	for s.err == nil {
		element()
		if s.accept(closing) {
			return
		}
		if !s.accept(',') {
			s.failExpected("a comma or " + string(closing))
		}
	}
}

// scanObject reads the next object. member must read one value.
func (s *scanner) scanObject(member func(key []byte)) {
	s.scanElements('}', func() {
		if s.peek() != '"' {
			s.failExpected("a key")
		}
		key := s.scanValue()
		if !s.accept(':') {
			s.failExpected("a colon")
		}
		if s.err == nil {
			member(jsonline.Unquote(key))
		}
	})
}

// scanValue returns the raw text of the next value. It does not recurse.
func (s *scanner) scanValue() []byte {
	first := s.peek()
	start := s.pos
	if first != '"' && first != '{' && first != '[' {
		s.pos += max(bytes.IndexAny(s.text[start:], ",:]}\" \t\r\n"), 0)
		if s.pos == start {
			s.failExpected("a value")
		}
		return s.text[start:s.pos]
	}
	for depth := 0; s.pos < len(s.text); {
		c := s.text[s.pos]
		s.pos++
		switch c {
		case '"':
			s.skipString()
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		}
		if depth == 0 && s.err == nil {
			return s.text[start:s.pos]
		}
	}
	s.failExpected("the end of a value")
	return nil
}

// skipString moves past the closing quote.
func (s *scanner) skipString() {
	for i := jsonline.PlainEnd(s.text, s.pos); i < len(s.text); i = jsonline.PlainEnd(s.text, i+1) {
		switch {
		case s.text[i] == '"':
			s.pos = i + 1
			return
		case s.text[i] == '\\' && i+1 < len(s.text):
			i++
		}
	}
	s.pos = len(s.text)
	s.failExpected("a closing quote")
}
