package filter

import (
	"bytes"
	"encoding/binary"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// A sieve sorts out lines that cannot match a search, without parsing them. What it lets pass is checked properly.
type sieve struct {
	words  [][]word // a line must have one word of each list
	fields []field
	folded []byte
}

func newSieve(q Filter) sieve {
	var s sieve
	// Who searches for a backslash means an escape, and those differ between the text and the JSON.
	if q.Grep != nil && !strings.Contains(q.Grep.String(), `\\`) {
		if tree, err := syntax.Parse(q.Grep.String(), syntax.Perl); err == nil {
			s.words = words(tree.Simplify())
		}
	}
	for _, c := range q.Where {
		if c.key == wire.JobField { // it is not in the line
			continue
		}
		f := field{key: []byte(c.key[strings.LastIndexByte(c.key, '.')+1:] + `"`)}
		if boolean := strings.EqualFold(c.text, "true") || strings.EqualFold(c.text, "false"); c.op == "=" && c.typed == c.text && !boolean {
			f.value, f.number = []byte(strings.TrimLeft(c.text, beforeValue)), c.number
		}
		s.fields = append(s.fields, f)
	}
	return s
}

func (s *sieve) passes(line []byte) bool {
	for _, f := range s.fields {
		if !f.in(line) && bytes.IndexByte(line, '\\') < 0 {
			return false
		}
	}
	if len(s.words) == 0 {
		return true
	}
	s.folded = foldCase(s.folded, line)
	for i, list := range s.words {
		if !slices.ContainsFunc(list, func(w word) bool { return bytes.Contains(s.folded, w) }) {
			s.words[0], s.words[i] = list, s.words[0] // the next line will probably lack the same
			return bytes.Contains(line, []byte(`\u`)) // which can stand for any letter
		}
	}
	return true
}

// A field is a key with a value, as they may stand in a line.
type field struct {
	key, value []byte // an empty value stands for any
	number     *jsonline.Decimal
}

const beforeValue = ": \t\r\""

func (f field) in(line []byte) bool {
	for {
		_, rest, found := bytes.Cut(line, f.key)
		if !found {
			return false
		}
		value := bytes.TrimLeft(rest, beforeValue)
		if bytes.HasPrefix(value, f.value) {
			return true
		}
		if end := bytes.IndexAny(value, ",} \t\r"); f.number != nil && end > 0 { // 17 is also 17.0
			if number, ok := jsonline.ParseDecimal(value[:end]); ok && number.Compare(f.number) == 0 {
				return true
			}
		}
		line = rest
	}
}

// A word is letters and digits, with the case folded.
type word = []byte

// foldCase copies text into dst so that capitals of ASCII become small letters. Some other bytes change too, always in the same way.
func foldCase(dst, text []byte) []byte {
	dst = append(dst[:0], text...)
	rest := dst
	for ; len(rest) >= 8; rest = rest[8:] {
		binary.NativeEndian.PutUint64(rest, binary.NativeEndian.Uint64(rest)|0x2020202020202020)
	}
	for i := range rest {
		rest[i] |= 0x20
	}
	return dst
}

// words returns lists of words. A record whose text matches the expression has one word of each list in its JSON.
func words(re *syntax.Regexp) (lists [][]word) {
	switch re.Op {
	case syntax.OpLiteral:
		anyCase := re.Flags&syntax.FoldCase != 0
		for _, w := range strings.FieldsFunc(string(re.Rune), func(r rune) bool {
			if r >= utf8.RuneSelf {
				return anyCase || r == utf8.RuneError
			}
			// Z ends the time, which has fewer digits in the text.
			return !('a' <= r && r <= 'z' || 'A' <= r && r < 'Z' || '0' <= r && r <= '9')
		}) {
			lists = append(lists, []word{foldCase(nil, []byte(w))})
		}
	case syntax.OpCapture, syntax.OpPlus, syntax.OpConcat:
		for _, sub := range re.Sub {
			lists = append(lists, words(sub)...)
		}
	case syntax.OpAlternate:
		var oneOf []word
		for _, sub := range re.Sub {
			all := words(sub)
			if len(all) == 0 {
				return nil
			}
			oneOf = append(oneOf, slices.MaxFunc(all, func(a, b []word) int { return len(a[0]) - len(b[0]) })...)
		}
		lists = append(lists, oneOf)
	}
	return lists
}
