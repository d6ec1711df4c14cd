package logrusmask

import (
	"bytes"
	"slices"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A checker recognises the common case with substring tests: an output that has the message, and each key and value, whole and
// in a place of its own. It never passes an entry of which lackingParts would find a part missing.
type checker struct {
	rest    []byte // the plain output, in which what was found is struck out
	printed []byte // the text of the current value
	texts   []byte // the plain message, keys and values
	parts   []span // of texts
}

type span struct{ start, end int }

// isShownIn reports whether out has all of s. If so, hasOpaque reports whether a value of s is opaque there.
func (s *Snapshot) isShownIn(out string) (isWhole, hasOpaque bool) {
	c := &s.checker
	c.rest = appendPlain(c.rest[:0], out)
	c.texts, c.parts = c.texts[:0], c.parts[:0]
	if !c.strike(c.add(s.Entry.Message)) {
		return false, false
	}
	for _, f := range s.Fields {
		key := c.add(f.Key)
		text, isString := f.Value.(string)
		if !isString {
			if isContainer(f.Value) && (f.Key == "" || c.find(key) < 0) { // see lackingParts
				return false, false
			}
			c.printed = appendPrinted(c.printed[:0], f.Value, out)
			text = asString(c.printed)
			hasOpaque = hasOpaque || isOpaque(f.Value, text)
		}
		c.add(text)
	}
	fieldParts := c.parts[1:]
	slices.SortFunc(fieldParts, func(a, b span) int { return b.end - b.start - (a.end - a.start) }) // or id could be found in user_id
	for _, part := range fieldParts {
		if !c.strike(part) {
			return false, false
		}
	}
	return true, hasOpaque
}

func (c *checker) add(text string) span {
	start := len(c.texts)
	if jsonline.PlainEnd(jsonline.UnsafeBytes(text), 0) == len(text) {
		c.texts = append(c.texts, text...)
	} else {
		c.texts = appendPlain(c.texts, text)
	}
	part := span{start, len(c.texts)}
	c.parts = append(c.parts, part)
	return part
}

// strike strikes out the first place that has part, and reports whether there is one.
func (c *checker) strike(part span) bool {
	at := c.find(part)
	if at < 0 {
		return false
	}
	found := c.rest[at : at+part.end-part.start]
	for i := range found {
		found[i] = '\\' // in a plain text, a backslash only comes before a word
	}
	return true
}

// find returns the first place at which the output has part as whole words, or -1.
func (c *checker) find(part span) int {
	text := c.texts[part.start:part.end]
	for from := 0; ; from++ {
		at := bytes.Index(c.rest[from:], text)
		if at < 0 {
			return -1
		}
		from += at
		if isWordBoundary(c.rest, from) && isWordBoundary(c.rest, from+len(text)) {
			return from
		}
	}
}

func isWordBoundary(text []byte, at int) bool {
	if at == 0 || at == len(text) {
		return true
	}
	if text[at-1]|text[at] < utf8.RuneSelf {
		return isSeparator(rune(text[at-1])) || isSeparator(rune(text[at]))
	}
	before, _ := utf8.DecodeLastRune(text[:at])
	after, _ := utf8.DecodeRune(text[at:])
	return utf8.RuneStart(text[at]) && (isSeparator(before) || isSeparator(after))
}
