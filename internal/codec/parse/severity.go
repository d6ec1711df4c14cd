package parse

import (
	"bytes"
	"cmp"
	"strings"

	"github.com/logbraid/logbraid/internal/base/guard"
	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

// A Severity is the level, message and stack found in the text of one logging call, if the level is warn or above.
type Severity struct {
	Level             record.Level // 0 if no such level was found; the other fields are then empty
	Message           string
	Stack             string // Go's stack trace, or the indented lines that follow the first
	HasGoroutineTrace bool   // Stack is a stack trace
}

// goroutineHeaderPattern allows for profiler labels, which Go prints since 1.27: "goroutine 7 [running] {job: a}:".
var goroutineHeaderPattern = lazyregexp.New(`\n+(goroutine \d+ [^\n]*\](?: \{[^\n]*\})?:\n)`)

// DetectSeverity parses the text of one logging call of a Go program as if the program had printed it. stdlog is set for a call of
// package log, see isFalsePositiveLevel.
func DetectSeverity(text string, stdlog bool) (s Severity) {
	_ = guard.Run(func() { s = detectSeverity(text, stdlog) }) // after a panic the text has no level
	return s
}

func detectSeverity(text string, stdlog bool) Severity {
	first, rest, multiline := strings.Cut(text, "\n")
	s := Severity{Level: detectLevel(first), Message: text}
	if stdlog && s.Level >= record.Warn && isFalsePositiveLevel(withoutColours(jsonline.UnsafeBytes(first))) {
		s.Level = 0
	}
	if multiline {
		if recovered, ok := detectGinPanic(jsonline.UnsafeBytes(text)); ok {
			return recovered
		}
		if at := goroutineHeaderPattern.FindStringSubmatchIndex(text); at != nil && at[0] > 0 {
			// The program has recovered, or it could not log this.
			s = Severity{min(cmp.Or(s.Level, record.Error), record.Error), text[:at[0]], text[at[2]:], true}
		} else if allIndented(rest) {
			s.Message, s.Stack = first, rest
		}
	}
	if s.Level < record.Warn {
		return Severity{}
	}
	return s
}

// detectLevel returns the level of a line. It also finds one that is normally recognized only after a time, because package
// log omits the time when it writes to a slog handler.
func detectLevel(line string) record.Level {
	if isSentence(line) {
		return 0
	}
	text := withoutColours(jsonline.UnsafeBytes(line))
	if level := levelOfPartialLine(text); level != 0 {
		return level
	}
	s := headScanner{hasTime: true, rest: text[:min(len(text), maxHeadBytes)], last: timeItem}
	for range maxHeadItems {
		s.rest = trimIndent(s.rest)
		if len(s.rest) == 0 || !s.scanItem() {
			break
		}
	}
	return s.level
}

// isSentence reports whether a line begins with two plain words, as most text from package log does. Such a line has no
// head.
func isSentence(line string) bool {
	words, from := 0, 0
	for i := 0; i < len(line) && words < 2; i++ {
		if c := line[i]; c == ' ' && i > from {
			words, from = words+1, i+1
		} else if !isLetter(c) || c < 'a' && i > from {
			return false
		}
	}
	return true
}

func allIndented(lines string) bool {
	for line := range strings.Lines(lines) {
		if !isSpace(line[0]) && line[0] != '\n' {
			return false
		}
	}
	return true
}

const numberPattern = `[-+]?(\d*\.?\d+(e[-+]?\d+)?(%|[nµm]?s)?|NaN|Inf)`

var (
	// bareValue matches <nil>, or a number that is not followed by a sentence: "3", "3, loss: 0.2", "3 loss=0.2".
	bareValue = lazyregexp.New(`^<nil>($|[\s,;.)])|^` + numberPattern + `\.?(\s*$|[,;]\s|\t|\s+[\w.]+(=|: ` + numberPattern + `))`)
	// fractionPattern matches the start of a measurement: "0.0132 after 10 epochs". An integer in that position is a status or a
	// count of failures.
	fractionPattern = lazyregexp.New(`^[-+]?(\d*\.\d+(e[-+]?\d+)?|\d+e-\d+)%?\s`)
)

// isFalsePositiveLevel reports whether the level word in a line from package log only labels a value, or is an ordinary word: "err:
// <nil>", "error: 0.0132", "alert: sent to 3 subscribers".
func isFalsePositiveLevel(line []byte) bool {
	line, _, _ = bytes.Cut(withoutLeadingControls(line), []byte("\n"))
	for at := 0; at < min(len(line), maxHeadBytes); {
		word, value, _ := bytes.Cut(line[at:], []byte(" "))
		name, labelled := bytes.CutSuffix(word, []byte(":"))
		if level := max(levelByWord(name), levelBySuffix(word, nil)); labelled && level != 0 {
			return detectLevel(unsafeString(line[:at])) == 0 && isValueLabel(name, level, trimIndent(value)) // not "[ERROR] err: <nil>"
		}
		at += len(word) + 1
	}
	return false
}

func isValueLabel(name []byte, level record.Level, value []byte) bool {
	if !isUpper(name) {
		switch string(bytes.ToLower(name)) {
		case "alert", "critical", "emergency", "severe":
			return true
		}
		if level == record.Error && fractionPattern.Match(value) {
			return true
		}
	}
	return level <= record.Error && bareValue.Match(value) // "panic: <nil>" is a panic
}
