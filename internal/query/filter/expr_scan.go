package filter

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A SyntaxError describes what is wrong with an expression, and where.
type SyntaxError struct {
	Text   string
	Offset int // in bytes
	Reason string
}

// Error returns three lines: the reason, the text around the offset, and a caret under the offset.
func (e *SyntaxError) Error() string {
	const around = 60
	visible := func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}
	before := []rune(strings.Map(visible, e.Text[:e.Offset]))
	after := []rune(strings.Map(visible, e.Text[e.Offset:min(len(e.Text), e.Offset+utf8.UTFMax*around)]))
	if len(before) > around {
		before = append([]rune("..."), before[len(before)-around:]...)
	}
	if len(after) > around {
		after = append(after[:around], []rune("...")...)
	}
	return fmt.Sprintf("%s\n    %s%s\n    %*s^", e.Reason, string(before), string(after), len(before), "")
}

// A lexer splits an expression into tokens. Where a token ends depends on its context, so the parser calls a separate
// method for each kind.
type lexer struct {
	text string
	at   int
	err  *SyntaxError
}

// A token is a name, a word or a value.
type token struct {
	text   string // without its quotes
	at     int
	quoted bool
}

func (l *lexer) fail(at int, reason string) {
	if l.err == nil {
		l.err = &SyntaxError{Text: l.text, Offset: at, Reason: reason}
	}
	l.at = len(l.text)
}

// rest skips spaces, and returns what follows them.
func (l *lexer) rest() string {
	rest := strings.TrimLeftFunc(l.text[l.at:], unicode.IsSpace)
	l.at = len(l.text) - len(rest)
	return rest
}

func (l *lexer) atEnd() bool                  { return l.rest() == "" }
func (l *lexer) lookingAt(symbol string) bool { return strings.HasPrefix(l.rest(), symbol) }

func (l *lexer) accept(symbol string) bool {
	found := l.lookingAt(symbol)
	if found {
		l.at += len(symbol)
	}
	return found
}

func (l *lexer) lookingAtKeyword(word string) bool {
	rest := l.rest()
	if len(rest) < len(word) || !strings.EqualFold(rest[:len(word)], word) {
		return false
	}
	next, size := utf8.DecodeRuneInString(rest[len(word):])
	return size == 0 || unicode.IsSpace(next) || strings.ContainsRune(`()"`, next)
}

func (l *lexer) acceptKeyword(word string) bool {
	found := l.lookingAtKeyword(word)
	if found {
		l.at += len(word)
	}
	return found
}

// operators pairs each spelling with its canonical form. Longer spellings come first.
var operators = [][2]string{{"==", "="}, {"=~", "~"}, {"!=", "!="}, {"<>", "!="}, {"!~", "!~"}, {"<=", "<="}, {">=", ">="},
	{"=", "="}, {"<", "<"}, {">", ">"}, {"~", "~"}}

// operator consumes an operator and returns its canonical form, or "" if none follows.
func (l *lexer) operator() string {
	for _, op := range operators {
		if l.accept(op[0]) {
			return op[1]
		}
	}
	return ""
}

// name reads a field's name or a word, including any brackets and their contents: count_if(a=1 or b=2).
func (l *lexer) name() token {
	if l.lookingAt(`"`) || l.lookingAt("'") {
		return l.quoted(true)
	}
	l.refuseCurlyQuote()
	start, rest := l.at, l.rest()
	for rest != "" {
		r, size := utf8.DecodeRuneInString(rest)
		atOperator := strings.ContainsRune("=<>~", r) || strings.HasPrefix(rest, "!=") || strings.HasPrefix(rest, "!~")
		if atOperator || unicode.IsSpace(r) || r == ')' {
			break
		}
		if r == '(' {
			size = BracketEnd(rest)
		}
		if size < 0 {
			l.fail(len(l.text)-len(rest), `"(" without ")"`)
			return token{text: "(", at: start}
		}
		rest = rest[size:]
	}
	l.at = len(l.text) - len(rest)
	return token{text: l.text[start:l.at], at: start}
}

// refuseCurlyQuote fails if a token begins with a quote of a word processor, which would be searched for as text.
func (l *lexer) refuseCurlyQuote() {
	if startsWithCurlyQuote(l.rest()) {
		l.fail(l.at, msgCurlyQuote)
	}
}

const msgCurlyQuote = `curly quote; write a straight one, or put the text in "..." to search for it`

func startsWithCurlyQuote(text string) bool { return strings.IndexAny(text, "“”„‘’") == 0 }

// BracketEnd returns the offset after the bracket that closes the one at the start of text, or -1 if there is none. Brackets
// in quotes or after a backslash do not count.
func BracketEnd(text string) int {
	depth := 0
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"' || c == '\'' && strings.IndexByte("( ,=<>~", text[i-1]) >= 0:
			i += max(quoteEnd(text[i:])-1, 0)
		case c == '(':
			depth++
		case c == ')' && depth == 1:
			return i + 1
		case c == ')':
			depth--
		}
	}
	return -1
}

// quoteEnd returns the offset after the quote that closes the one at the start of text, or -1 if there is none.
func quoteEnd(text string) int {
	for i := 1; i < len(text); i++ {
		if text[i] == text[0] {
			return i + 1
		} else if text[i] == '\\' && text[0] == '"' {
			i++
		}
	}
	return -1
}

// quoted reads a quoted token. Text in single quotes is literal. Text in double quotes is decoded as a JSON string if
// escapes is set.
func (l *lexer) quoted(escapes bool) token {
	start, end := l.at, quoteEnd(l.text[l.at:])
	if end < 0 {
		l.fail(start, "unterminated quote")
		return token{text: `"`, at: start}
	}
	l.at += end
	t := token{text: l.text[start+1 : l.at-1], at: start, quoted: true}
	if !escapes || l.text[start] == '\'' {
		return t
	}
	raw := []byte(t.text)
	for i := 0; i < len(raw); i++ {
		if raw[i] != '\\' {
			continue
		}
		size := jsonline.EscapeLen(raw, i)
		if size == 0 {
			l.fail(start+1+i, `unknown escape; write \\ for a backslash, or use single quotes`)
			return t
		}
		i += size - 1
	}
	t.text = string(jsonline.Unescape(raw))
	return t
}

// value reads the value after an operator. An unquoted value ends at a space, an unmatched closing bracket or a comma. A
// regular expression keeps its commas and backslashes.
func (l *lexer) value(regexp bool) token {
	end := l.at
	if l.lookingAt(`"`) || l.lookingAt("'") {
		t := l.quoted(!regexp)
		next, size := utf8.DecodeRuneInString(l.text[l.at:])
		isDelimiter := unicode.IsSpace(next) || next == ')' || next == ','
		if size > 0 && !isDelimiter {
			l.fail(l.at, "expected a space after the quote")
		}
		return t
	}
	l.refuseCurlyQuote()
	start, depth, escaped := l.at, 0, false
	for _, r := range l.rest() {
		unmatchedBracket := r == ')' && depth == 0 && !escaped
		listComma := r == ',' && !regexp
		if unicode.IsSpace(r) || unmatchedBracket || listComma {
			break
		}
		if r == '(' && !escaped {
			depth++
		} else if r == ')' && !escaped {
			depth--
		}
		escaped = regexp && r == '\\' && !escaped
		l.at += utf8.RuneLen(r)
	}
	t := token{text: l.text[start:l.at], at: start}
	if t.text == "" || start > end && isKeyword(t.text) {
		l.fail(start, `expected a value; an empty one is ""`)
	}
	return t
}
