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

// A scanner splits an expression into tokens. Where a token ends depends on its context, so the parser calls a separate
// method for each kind.
type scanner struct {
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

func (s *scanner) fail(at int, reason string) {
	if s.err == nil {
		s.err = &SyntaxError{Text: s.text, Offset: at, Reason: reason}
	}
	s.at = len(s.text)
}

// rest skips spaces, and returns what follows them.
func (s *scanner) rest() string {
	rest := strings.TrimLeftFunc(s.text[s.at:], unicode.IsSpace)
	s.at = len(s.text) - len(rest)
	return rest
}

func (s *scanner) atEnd() bool                  { return s.rest() == "" }
func (s *scanner) lookingAt(symbol string) bool { return strings.HasPrefix(s.rest(), symbol) }

func (s *scanner) accept(symbol string) bool {
	found := s.lookingAt(symbol)
	if found {
		s.at += len(symbol)
	}
	return found
}

func (s *scanner) lookingAtKeyword(word string) bool {
	rest := s.rest()
	if len(rest) < len(word) || !strings.EqualFold(rest[:len(word)], word) {
		return false
	}
	next, size := utf8.DecodeRuneInString(rest[len(word):])
	return size == 0 || unicode.IsSpace(next) || strings.ContainsRune(`()"`, next)
}

func (s *scanner) acceptKeyword(word string) bool {
	found := s.lookingAtKeyword(word)
	if found {
		s.at += len(word)
	}
	return found
}

// operators pairs each spelling with its canonical form. Longer spellings come first.
var operators = [][2]string{{"==", "="}, {"=~", "~"}, {"!=", "!="}, {"<>", "!="}, {"!~", "!~"}, {"<=", "<="}, {">=", ">="},
	{"=", "="}, {"<", "<"}, {">", ">"}, {"~", "~"}}

// operator consumes an operator and returns its canonical form, or "" if none follows.
func (s *scanner) operator() string {
	for _, op := range operators {
		if s.accept(op[0]) {
			return op[1]
		}
	}
	return ""
}

// name reads a field's name or a word, including any brackets and their contents: count_if(a=1 or b=2).
func (s *scanner) name() token {
	if s.lookingAt(`"`) || s.lookingAt("'") {
		return s.quoted(true)
	}
	start, rest := s.at, s.rest()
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
			s.fail(len(s.text)-len(rest), `"(" without ")"`)
			return token{text: "(", at: start}
		}
		rest = rest[size:]
	}
	s.at = len(s.text) - len(rest)
	return token{text: s.text[start:s.at], at: start}
}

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
func (s *scanner) quoted(escapes bool) token {
	start, end := s.at, quoteEnd(s.text[s.at:])
	if end < 0 {
		s.fail(start, "unterminated quote")
		return token{text: `"`, at: start}
	}
	s.at += end
	t := token{text: s.text[start+1 : s.at-1], at: start, quoted: true}
	if !escapes || s.text[start] == '\'' {
		return t
	}
	raw := []byte(t.text)
	for i := 0; i < len(raw); i++ {
		if raw[i] != '\\' {
			continue
		}
		size := jsonline.EscapeLen(raw, i)
		if size == 0 {
			s.fail(start+1+i, `unknown escape; write \\ for a backslash, or use single quotes`)
			return t
		}
		i += size - 1
	}
	t.text = string(jsonline.Unescape(raw))
	return t
}

// value reads the value after an operator. An unquoted value ends at a space, an unmatched closing bracket or a comma. A
// regular expression keeps its commas and backslashes.
func (s *scanner) value(regexp bool) token {
	end := s.at
	if s.lookingAt(`"`) || s.lookingAt("'") {
		t := s.quoted(!regexp)
		next, size := utf8.DecodeRuneInString(s.text[s.at:])
		isDelimiter := unicode.IsSpace(next) || next == ')' || next == ','
		if size > 0 && !isDelimiter {
			s.fail(s.at, "expected a space after the quote")
		}
		return t
	}
	start, depth, escaped := s.at, 0, false
	for _, r := range s.rest() {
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
		s.at += utf8.RuneLen(r)
	}
	t := token{text: s.text[start:s.at], at: start}
	if t.text == "" || start > end && isKeyword(t.text) {
		s.fail(start, `expected a value; an empty one is ""`)
	}
	return t
}
