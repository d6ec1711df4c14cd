package jsonline

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"slices"
)

// A Scanner goes through the top level of one object.
type Scanner struct {
	B   []byte
	At  int    // behind the last field
	Bad string // what is wrong at i, "" if nothing is
	N   int    // fields read
}

// Next returns the next field, its key raw and without quotes, its value raw. It returns false
// at the end of the object, with i behind the brace, or where something is wrong.
func (s *Scanner) Next() (key, value []byte, ok bool) {
	b, i := s.B, s.At
	if s.N == 0 {
		if i = SkipSpace(b, i); i >= len(b) || b[i] != '{' {
			return s.stop(i, "not a JSON object")
		}
		if i = SkipSpace(b, i+1); i < len(b) && b[i] == '}' {
			return s.stop(i+1, "")
		}
	} else {
		if i = SkipSpace(b, i); i >= len(b) {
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

// Fields yields the top-level keys of a line, raw and without quotes, with their raw values. It
// stops where the line is not valid JSON. Both alias line.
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

// Valid reports what is wrong with a line, given without its newline: it must be one JSON object
// in UTF-8, with no newline in it, no key twice at its top level, nested at most 200 deep.
func Valid(line []byte) error {
	if i := bytes.IndexByte(line, '\n'); i >= 0 {
		return fmt.Errorf("check line: newline at byte %d", i)
	}
	if len(line) == 0 || line[0] != '{' {
		return errors.New("check line: not a JSON object")
	}
	s := Scanner{B: line}
	var few [16][]byte // most lines need no memory for their keys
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
