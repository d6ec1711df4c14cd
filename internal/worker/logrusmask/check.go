package logrusmask

import (
	"bytes"
	"slices"
	"sync"
	"unicode/utf8"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A checker recognises the common case with substring tests: an output that has the message, and each key and value, whole and
// in a place of its own. It never passes an entry of which lackingParts would find a part missing.
type checker struct {
	rest  []byte   // the plain output, in which what was found is struck out
	texts []byte   // the memory of those parts that had to be made
	parts [][]byte // the plain message, keys and values
}

var checkers = sync.Pool{New: func() any { return new(checker) }}

// showsWhole reports whether out has all of e. If so, hasOpaque reports whether a value of e is opaque there.
func showsWhole(out string, e *logrus.Entry) (isWhole, hasOpaque bool) {
	c := checkers.Get().(*checker)
	defer checkers.Put(c)
	return c.showsWhole(out, e)
}

func (c *checker) showsWhole(out string, e *logrus.Entry) (isWhole, hasOpaque bool) {
	c.rest = appendPlain(c.rest[:0], out)
	c.texts, c.parts = c.texts[:0], c.parts[:0]
	if !c.strike(c.add(e.Message)) {
		return false, false
	}
	for key, value := range e.Data {
		plainKey := c.add(key)
		if isContainer(value) && (key == "" || c.find(plainKey) < 0) { // see lackingParts
			return false, false
		}
		text, isString := value.(string)
		if !isString {
			start := len(c.texts)
			c.texts = appendPrinted(c.texts, value, out)
			text = asString(c.texts[start:])
			hasOpaque = hasOpaque || isOpaque(value, text)
		}
		c.add(text)
	}
	fieldParts := c.parts[1:]
	slices.SortFunc(fieldParts, func(a, b []byte) int { return len(b) - len(a) }) // or id could be found in user_id
	for _, part := range fieldParts {
		if !c.strike(part) {
			return false, false
		}
	}
	return true, hasOpaque
}

func (c *checker) add(text string) (part []byte) {
	part = jsonline.UnsafeBytes(text)
	if jsonline.PlainEnd(part, 0) < len(part) {
		start := len(c.texts)
		c.texts = appendPlain(c.texts, text)
		part = c.texts[start:]
	}
	c.parts = append(c.parts, part)
	return part
}

// strike strikes out the first place that has part, and reports whether there is one.
func (c *checker) strike(part []byte) bool {
	at := c.find(part)
	if at < 0 {
		return false
	}
	for i := range part {
		c.rest[at+i] = '\\' // in a plain text, a backslash only comes before a word
	}
	return true
}

// find returns the first place at which the output has part as whole words, or -1.
func (c *checker) find(part []byte) int {
	for from := 0; len(part) > 0; from++ {
		at := bytes.Index(c.rest[from:], part)
		if at < 0 {
			return -1
		}
		from += at
		if isWordBoundary(c.rest, from) && isWordBoundary(c.rest, from+len(part)) {
			return from
		}
	}
	return 0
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
