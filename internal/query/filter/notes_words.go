package filter

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A wordCheck looks for a boolean field that a search word names. The word finds the field's name, whatever its value.
type wordCheck struct {
	word    string
	field   string // the full name of such a field, once one is found
	nameBuf []byte
	sampler
	_ cacheLinePad
}

func newWordCheck(word string) *wordCheck {
	return &wordCheck{word: word, nameBuf: make([]byte, 0, 256)}
}

// observe inspects a sample of the records that may contain the word.
func (c *wordCheck) observe(line []byte) {
	if c.field != "" || !c.shouldSample() {
		return
	}
	if value := jsonline.Lookup(line, c.word); value != nil {
		if typeOf(value) == boolType {
			c.field = c.word
		}
		return
	}
	jsonline.Walk(line, c.nameBuf, func(name, value []byte) {
		lastPart := name[bytes.LastIndexByte(name, '.')+1:]
		if typeOf(value) == boolType && bytes.EqualFold(lastPart, jsonline.UnsafeBytes(c.word)) {
			c.field = string(name)
		}
	})
}

func (c *wordCheck) notes() []string {
	if c.field == "" {
		return nil
	}
	return []string{fmt.Sprintf("%q was searched for as text, whether the field %q is true or false; "+
		"compare the field, as in cached=true", c.word, c.field)}
}

// isSingleQuoted reports whether text is one token in single quotes.
func isSingleQuoted(text string) bool {
	return strings.HasPrefix(text, "'") && quoteEnd(text) == len(text)
}

// bareWord returns the text of a search that was typed without quotes, or "" for any other expression.
func (e *Expr) bareWord() string {
	if isSingleQuoted(e.word) {
		return ""
	}
	return e.word
}

var usualKeyPattern = lazyregexp.New(`^[\pL_@][\pL\d_.@-]*$`)

// singleQuoteNotes reports each filter that is a comparison in single quotes, which cmd.exe passes on to the program.
func (e *Expr) singleQuoteNotes() (notes []string) {
	e.walk(func(e *Expr) {
		if !isSingleQuoted(e.word) {
			return
		}
		text, _ := unquote(e.word)
		inner, err := ParseExpr(text, time.Now())
		if err == nil && slices.ContainsFunc(inner.Fields(), usualKeyPattern.MatchString) {
			notes = append(notes, misread(fmt.Sprintf(
				"%s was searched for as text, because of its single quotes (cmd.exe needs double ones); to compare write %s", e.word, text)))
		}
	})
	return notes
}
