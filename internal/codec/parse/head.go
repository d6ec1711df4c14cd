package parse

import (
	"bytes"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/textline"
	"github.com/logbraid/logbraid/pkg/record"
)

// A head is what a line says of itself before its message.
type head struct {
	level  record.Level // 0: it does not say
	logger []byte       // aliases the line
	word   []byte       // it may be the logger's name, or the message's first word: "INFO search: ..."
	time   time.Time    // zero: none, or one without date or zone
	stamp  []byte       // that time as it is written
	shaped bool         // it has a shape of the table, whose time is not read
	tabbed bool         // a tab follows the level, as in zap's console format
	msg    []byte       // not nil: the message, in place of the whole line
	logfmt bool         // the whole line is key=value pairs
	timed  bool         // a time of any form stands in front
	tap    bool         // the line is TAP's "not ok"
}

const (
	headBytes = 160 // how far into a line its head may reach
	headItems = 12
)

// readHead reads the head of a line without colours, in one pass that ends where the message begins.
//
// A level counts where loggers put it: at the very start of the line, or behind a time, with nothing
// before it but names, numbers, brackets and signs. A word of a sentence never counts: "0 errors",
// "log level is ERROR". When in doubt there is no level, for a wrong one is worse.
func readHead(line []byte) head {
	line = withoutLeadingControls(line)
	if h, ok := matchShape(line); ok {
		return h
	}
	if level := levelOfTAP(line); level != 0 {
		return head{level: level, tap: true}
	}
	if h, ok := readLogfmt(line); ok {
		return h
	}
	s := headScanner{rest: line[:min(len(line), headBytes)]}
	for range headItems {
		if s.rest = trimSpace(s.rest); len(s.rest) == 0 || !s.item() {
			break
		}
	}
	s.readColumns(line[s.stampEnd:min(len(line), headBytes)])
	return s.head
}

// A headScanner goes through a line item by item.
type headScanner struct {
	head
	rest []byte // of the line
	last item   // what stood before it

	read     int  // bytes taken
	stampEnd int  // behind the time, if the line begins with one in digits
	asctime  bool // that time ends like Python's, in a comma and milliseconds
}

type item int

const (
	something item = iota // a host, a program, a file, a thread, a number, a sign, something in brackets
	stamp                 // a time
	label                 // a name with a colon: the message may begin behind it
)

// take goes on behind an item of n bytes.
func (s *headScanner) take(what item, n int) bool {
	s.last, s.rest, s.read = what, s.rest[n:], s.read+n
	return true
}

// item reads the next item. It returns false at the head's end.
func (s *headScanner) item() bool {
	if !s.timed {
		if n := textline.ScanTime(s.rest); n > 0 {
			s.takeTime(s.rest[:n], n)
			return s.take(stamp, n)
		}
	}
	switch c := s.rest[0]; {
	case isBracket(c):
		return s.group()
	case isDigit(c) || isLetter(c) || c == '/' || c == '_':
		return s.word()
	}
	return s.timed && s.take(something, 1)
}

// takeTime notes a time, which with its brackets is the next n bytes.
func (s *headScanner) takeTime(text []byte, n int) {
	s.setTime(text)
	if s.read == 0 && isDigit(text[0]) {
		s.stampEnd, s.asctime = n, len(text) > 4 && text[len(text)-4] == ','
	}
}

func (h *head) setTime(text []byte) {
	h.time, _ = textline.ParseTime(text)
	h.timed, h.stamp = true, text
}

// group reads what stands in brackets: a level, "[error]", "[DEBUG/MainProcess]", "[core:notice]",
// or a time, a thread, a process.
func (s *headScanner) group() bool {
	closing := s.rest[0] + 2
	if s.rest[0] == '(' {
		closing = ')'
	}
	end := bytes.IndexByte(s.rest, closing)
	if end < 0 {
		return false
	}
	text := bytes.TrimSpace(s.rest[1:end])
	if len(text) > 2 && text[1] == ' ' && s.read == 0 { // "[W 2026-12-22 10:00:00,123]"
		if n := textline.ScanTime(text[2:]); n > 0 {
			s.setTime(text[2 : 2+n])
			s.level = levelByLetter(text[0])
			return false
		}
	}
	if n := textline.ScanTime(text); n > 0 && !s.timed {
		s.takeTime(text[:n], end+1)
		text, _, _ = bytes.Cut(bytes.TrimLeft(text[n:], ":, "), []byte(" ")) // "[2026-12-22T10:00:00Z WARN app::store]"
	}
	s.take(something, end+1)
	return !s.found(levelInGroup(text), s.rest)
}

// found ends the head at its level, if it is one. Its logger may stand behind that.
func (s *headScanner) found(l record.Level, behind []byte) bool {
	if s.level = l; l != 0 {
		s.findLogger(behind)
	}
	return l != 0
}

func levelInGroup(text []byte) record.Level {
	text = bytes.TrimRight(text, "12345678") // Apache has trace1 to trace8
	if i := bytes.LastIndexAny(text, ":#"); i > 0 {
		text = text[i+1:]
	} else if i := bytes.IndexByte(text, '/'); i > 0 {
		text = text[:i]
	}
	return levelByWord(text)
}

// word reads a level, or a name or a number that may stand before one.
func (s *headScanner) word() bool {
	b := s.rest
	n := 0
	for n < len(b) && isLetter(b[n]) {
		n++
	}
	if l := levelByWord(b[:n]); l != 0 && s.isLevel(b[:n], b[n:]) {
		return !s.found(l, b[n:])
	}
	for n < len(b) && !isSpace(b[n]) {
		n++
	}
	word, behind := b[:n], b[n:]
	colon := word[n-1] == ':'
	if !s.timed && !colon && !isDigit(b[0]) {
		return false // a sentence, as most lines without a head
	}
	if l := levelAtEnd(word, behind); l != 0 && !saysNone(behind) {
		s.level = l
		return false
	}
	next, _, _ := bytes.Cut(trimSpace(behind), []byte(" "))
	switch {
	case len(next) == 0:
		return false
	case colon:
		return s.take(label, n)
	case isDigit(word[0]):
		return (s.timed || next[0] == '[') && s.take(something, n)
	case hasPrefix(behind, " - "):
		if !isProcessName(word) {
			s.logger = word
		}
	case !bytes.ContainsAny(word, ".[/@_-0123456789") && (isLetter(next[0]) || isDigit(next[0])) && bytes.IndexByte(next, '[') < 0:
		return false // the sentence begins
	}
	return s.take(something, n)
}

// isLevel reports whether a level word stands there as one, with rest behind it.
func (s *headScanner) isLevel(word, rest []byte) bool {
	switch {
	case len(rest) == 0:
		return isUpper(word)
	case rest[0] == ':':
		return !saysNone(rest[1:]) // "errors: 0" counts something
	case isUpper(word):
		return s.last != label && bytes.IndexByte([]byte(" \t[(|!"), rest[0]) >= 0 // "PASS: ERROR is shown"
	}
	// A lower-case word behind the time is a level if it stands in a column of its own.
	return s.last == stamp && (rest[0] == '\t' || hasPrefix(rest, "  "))
}

// levelAtEnd finds the level that ends a word: "app.ERROR:" (Monolog), "GLib-WARNING **:",
// "UserWarning:", "ValueError:".
func levelAtEnd(word, behind []byte) record.Level {
	word, colon := bytes.CutSuffix(word, []byte(":"))
	switch i := bytes.LastIndexAny(word, ".-"); {
	case !colon && !hasPrefix(behind, " **"):
	case i >= 0 && isUpper(word[i+1:]):
		return levelByWord(word[i+1:])
	case hasSuffix(word, "Warning"):
		return record.Warn
	case hasSuffix(word, "Error"), hasSuffix(word, "Exception"):
		return record.Error
	}
	return 0
}

// saysNone reports whether a value tells that there is nothing to tell of: "errors: 0", "error: none".
func saysNone(value []byte) bool {
	if i := bytes.IndexAny(value, ",;\t"); i >= 0 {
		value = value[:i]
	}
	switch value = bytes.TrimSpace(value); string(bytes.ToLower(value)) {
	case "none", "null", "nil", "false", "no", "off", "low":
		return true
	}
	return digits(value) == len(value)
}

// findLogger finds a logger's name in b, which stands behind the level: "WARNING:etl.load:...",
// "INFO [main] app.Store - ...", and "INFO etl.load: ..." if the line has a time.
func (h *head) findLogger(b []byte) {
	if rest, ok := bytes.CutPrefix(b, []byte(":")); ok {
		if n := nameLen(rest); n > 0 && hasPrefix(rest[n:], ":") {
			h.logger = rest[:n]
		}
		return
	}
	h.tabbed = hasPrefix(b, "\t")
	for {
		b = bytes.TrimLeft(b, " \t-|0123456789")
		_, behind, ok := bytes.Cut(b, []byte("]"))
		if !ok || b[0] != '[' {
			break
		}
		b = behind
	}
	n := nameLen(b)
	name, behind := b[:n], b[n:]
	switch {
	case n == 0:
	case h.tabbed && hasPrefix(behind, "\t"):
		h.logger = name
	case bytes.IndexByte(name, '.') < 0:
		if h.timed && hasPrefix(behind, ": ") {
			h.word = name
		}
	default:
		if behind = trimSpace(behind); hasPrefix(behind, "- ") || hasPrefix(behind, ": ") {
			h.logger = name
		}
	}
}

// nameLen returns how many bytes of b can be a logger's name.
func nameLen(b []byte) int {
	for i, c := range b {
		if !isLetter(c) && !isDigit(c) && c != '.' && c != '_' && c != '$' && c != '-' && c != '/' {
			return i
		}
	}
	return len(b)
}

// levelByWord knows the words that loggers write for their levels, in any case.
func levelByWord(w []byte) record.Level {
	if len(w) < 3 {
		return 0
	}
	return record.Level(jsonline.LevelOf(w))
}

// levelByLetter knows the letters of klog, logcat, Ruby and their like, and Redis's sign for a warning.
func levelByLetter(c byte) record.Level {
	if c == '#' {
		return record.Warn
	}
	if 'A' <= c && c <= 'Z' {
		return record.Level(jsonline.LevelOf([]byte{c}))
	}
	return 0
}

func isSpace(c byte) bool   { return c == ' ' || c == '\t' }
func isDigit(c byte) bool   { return '0' <= c && c <= '9' }
func isLetter(c byte) bool  { return 'a' <= c|' ' && c|' ' <= 'z' }
func isBracket(c byte) bool { return c == '[' || c == '(' || c == '{' || c == '<' }

// trimSpace returns b without the spaces that it begins with.
func trimSpace(b []byte) []byte {
	for len(b) > 0 && isSpace(b[0]) {
		b = b[1:]
	}
	return b
}

func isUpper(w []byte) bool {
	for _, c := range w {
		if c < 'A' || c > 'Z' {
			return false
		}
	}
	return len(w) > 0
}
