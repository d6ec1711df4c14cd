package logrusmask

import (
	"bytes"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A checker recognises the common case with substring tests: an output that has the message, and each key and value, whole and
// in a place of its own. It never passes an entry of which lackingParts would find a part missing.
type checker struct {
	rest    []byte // the plain output, in which what was found is struck out
	next    int    // where the last part ended in rest; most layouts print the next one there
	printed []byte // the text of the current value
	plain   []byte // the current part, if it has escapes or colours
}

// isShownIn reports whether out has all of s. If so, hasOpaque reports whether a value of s is opaque there.
func (s *Snapshot) isShownIn(out string) (isWhole, hasOpaque bool) {
	c := &s.checker
	c.rest = appendPlain(c.rest[:0], out)
	c.next = 0
	if !c.strike(s.Entry.Message) {
		return false, false
	}
	for _, f := range s.Fields {
		if !c.strike(f.Key) || f.Key == "" && isContainer(f.Value) { // see lackingParts
			return false, false
		}
		text, isString := f.Value.(string)
		if !isString {
			c.printed = appendPrinted(c.printed[:0], f.Value, out)
			text = asString(c.printed)
			hasOpaque = hasOpaque || isOpaque(f.Value, text)
		}
		if !c.strike(text) {
			return false, false
		}
	}
	return true, hasOpaque
}

// strike strikes out a place that has text, and reports whether there is one.
func (c *checker) strike(text string) bool {
	part := jsonline.UnsafeBytes(text)
	if jsonline.PlainEnd(part, 0) < len(part) {
		c.plain = appendPlain(c.plain[:0], text)
		part = c.plain
	}
	if len(part) == 0 {
		return true
	}
	at := c.find(part, c.next)
	if at < 0 {
		at = c.find(part, 0)
	}
	if at < 0 {
		return false
	}
	c.next = at + len(part)
	found := c.rest[at:c.next]
	for i := range found {
		found[i] = '\\' // in a plain text, a backslash only comes before a word
	}
	return true
}

// find returns the first place after from at which the output has part as whole words, or -1.
func (c *checker) find(part []byte, from int) int {
	for ; ; from++ {
		at := bytes.Index(c.rest[from:], part)
		if at < 0 {
			return -1
		}
		from += at
		if isWordBoundary(c.rest, from) && isWordBoundary(c.rest, from+len(part)) {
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
