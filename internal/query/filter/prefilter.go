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

// A prefilter rejects lines that cannot match a search, without parsing them. Lines that pass still need the full check.
type prefilter struct {
	words  [][]word // a line must contain one word from each list
	fields []field
	folded []byte
}

func newPrefilter(q Filter) prefilter {
	var s prefilter
	// A backslash in the search refers to an escape, and escapes differ between the displayed text and the JSON.
	if q.Grep != nil && !strings.Contains(q.Grep.String(), `\\`) {
		if tree, err := syntax.Parse(q.Grep.String(), syntax.Perl); err == nil {
			s.words = words(tree.Simplify())
		}
	}
	for _, c := range q.Where {
		if c.key == wire.JobField { // derived, so not in the line
			continue
		}
		f := field{key: []byte(c.key[strings.LastIndexByte(c.key, '.')+1:] + `"`)}
		boolean := strings.EqualFold(c.text, "true") || strings.EqualFold(c.text, "false")
		if c.op == "=" && c.typed == c.text && !boolean {
			f.value, f.number = []byte(strings.TrimLeft(c.text, beforeValue)), c.number
		}
		s.fields = append(s.fields, f)
	}
	return s
}

func (s *prefilter) passes(line []byte) bool {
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
			s.words[0], s.words[i] = list, s.words[0] // the next line will probably fail on the same list
			return bytes.Contains(line, []byte(`\u`)) // \u can encode any letter
		}
	}
	return true
}

// A field is a key and a value to search for in a raw line.
type field struct {
	key, value []byte // an empty value matches any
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
		if end := bytes.IndexAny(value, ",} \t\r"); f.number != nil && end > 0 { // 17 also matches 17.0
			if number, ok := jsonline.ParseDecimal(value[:end]); ok && number.Compare(f.number) == 0 {
				return true
			}
		}
		line = rest
	}
}

// A word is a run of letters and digits, case-folded.
type word = []byte

// foldCase copies text into dst with ASCII letters in lower case. It changes some other bytes too, but consistently.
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

// words returns lists of required words: if a record's text matches the expression, its JSON contains one word from each
// list.
func words(re *syntax.Regexp) (lists [][]word) {
	switch re.Op {
	case syntax.OpLiteral:
		anyCase := re.Flags&syntax.FoldCase != 0
		for _, w := range strings.FieldsFunc(string(re.Rune), func(r rune) bool {
			if r >= utf8.RuneSelf {
				return anyCase || r == utf8.RuneError
			}
			lower, digit := 'a' <= r && r <= 'z', '0' <= r && r <= '9'
			// Split at Z too: it ends the timestamp, which has fewer digits in the displayed text than in the JSON.
			upperExceptZ := 'A' <= r && r < 'Z'
			return !lower && !upperExceptZ && !digit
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
