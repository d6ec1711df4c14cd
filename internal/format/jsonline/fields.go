package jsonline

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"slices"
)

// A Scanner iterates over the top-level fields of one object.
type Scanner struct {
	B   []byte
	At  int    // offset after the last field read
	Bad string // the syntax error at At; "" if there is none
	N   int    // fields read
}

// Next returns the next field's raw key, without quotes, and its raw value. It returns false at the end of the object, with
// At after the closing brace, or at a syntax error, with Bad set.
func (s *Scanner) Next() (key, value []byte, ok bool) {
	b, i := s.B, s.At
	if s.N == 0 {
		i = SkipSpace(b, i)
		if i >= len(b) || b[i] != '{' {
			return s.stop(i, "not a JSON object")
		}
		i = SkipSpace(b, i+1)
		if i < len(b) && b[i] == '}' {
			return s.stop(i+1, "")
		}
	} else {
		i = SkipSpace(b, i)
		if i >= len(b) {
			return s.stop(i, "object without end")
		}
		switch b[i] {
		case '}':
			return s.stop(i+1, "")
		case ',':
			i = SkipSpace(b, i+1)
		default:
			return s.stop(i, "comma missing")
		}
	}
	key, i, bad := scanKey(b, i)
	if bad != "" {
		return s.stop(i, bad)
	}
	end, bad := ScanValue(b, i, MaxDepth-1)
	if bad != "" {
		return s.stop(end, bad)
	}
	s.At = end
	s.N++
	return key, b[i:end], true
}

func (s *Scanner) stop(i int, bad string) (key, value []byte, ok bool) {
	s.At, s.Bad = i, bad
	return nil, nil, false
}

// Fields yields the raw top-level keys of a line, without quotes, and their raw values. Both alias line. It stops at the
// first syntax error.
func Fields(line []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func([]byte, []byte) bool) {
		s := Scanner{B: line}
		for {
			k, v, ok := s.Next()
			if !ok || !yield(k, v) {
				return
			}
		}
	}
}

// Valid returns an error if a line, given without its newline, is invalid. It must be one JSON object in UTF-8, with no
// newline in it and no duplicate top-level key, nested at most 200 deep.
func Valid(line []byte) error {
	if i := bytes.IndexByte(line, '\n'); i >= 0 {
		return fmt.Errorf("check line: newline at byte %d", i)
	}
	if len(line) == 0 || line[0] != '{' {
		return errors.New("check line: not a JSON object")
	}
	s := Scanner{B: line}
	var few [16][]byte // avoids an allocation for most lines
	keys := few[:0]
	for {
		k, _, ok := s.Next()
		if !ok {
			break
		}
		keys = append(keys, Unescape(k))
	}
	if s.Bad == "" && s.At != len(line) {
		s.Bad = "something follows the object"
	}
	if s.Bad != "" {
		return fmt.Errorf("check line: %s at byte %d", s.Bad, s.At)
	}
	slices.SortFunc(keys, bytes.Compare)
	for i := 1; i < len(keys); i++ {
		if bytes.Equal(keys[i-1], keys[i]) {
			return fmt.Errorf("check line: key %q twice", Clip(string(keys[i]), 64))
		}
	}
	return nil
}

// Unescape returns the text of a JSON string, given without its quotes. It may alias s.
func Unescape(s []byte) []byte {
	if bytes.IndexByte(s, '\\') < 0 {
		return s
	}
	return AppendUnescaped(nil, s)
}

// Text returns a string's text, and any other value's JSON.
func Text(v []byte) string {
	if len(v) >= 2 && v[0] == '"' {
		return string(Unescape(v[1 : len(v)-1]))
	}
	return string(v)
}
