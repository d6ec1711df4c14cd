package parse

import (
	"bytes"
	"slices"
	"strings"

	"github.com/logbraid/logbraid/internal/base/guard"
	"github.com/logbraid/logbraid/internal/base/lazyregexp"
)

// A program that prints to a terminal may show a status, erase it, and print something else in its place. The splitter reduces the
// many ways to do that to an erasure, which survives an envelope. A log line after the last erasure is a record of its own.
const (
	erasure   = "\r \r" // as a program without escape sequences erases a line
	eraseRest = "\x1b[K"
)

// commandAfterEscape matches a control sequence (CSI) or an operating system command (OSC), without its first byte.
const commandAfterEscape = `(?:\[[0-?]*[ -/]*[@-~]|\][^\a\x1b]*(?:\a|\x1b\\))`

var commandPattern = lazyregexp.New("\x1b(?:" + colourAfterEscape + "|" + commandAfterEscape + ")")

// simplifyCommands returns line with the plainForm of each escape sequence that commandPattern matches. A movement of the cursor
// separates words, but never indents a line, which would then continue the record before it.
//
// firstCommand is the offset in simple of the first sequence that is not a colour, or -1.
func simplifyCommands(line []byte) (simple []byte, firstCommand int) {
	if bytes.IndexByte(line, 0x1b) < 0 {
		return line, -1
	}
	simple, firstCommand = make([]byte, 0, len(line)), -1
	afterWord := false
	for {
		start, end := findCommand(line)
		if start < 0 {
			return append(simple, line...), firstCommand
		}
		if text := line[:start]; len(text) > 0 {
			simple = append(simple, text...)
			afterWord = !hasSuffix(text, " ") && !hasSuffix(text, "\r")
		}
		if firstCommand < 0 && !isColour(line[start:end]) {
			firstCommand = len(simple)
		}
		plain := plainForm(unsafeString(line[start:end]))
		if plain != " " || afterWord {
			simple = append(simple, plain...)
		}
		if plain == " " || plain == "\r" || plain == erasure {
			afterWord = false
		}
		line = line[end:]
	}
}

// findCommand returns the bounds of the first match of commandPattern, or -1. Most are plain colours, which it finds without the pattern.
func findCommand(line []byte) (start, end int) {
	text, command, _ := bytes.Cut(line, []byte("\x1b"))
	if hasPrefix(command, "[") {
		rest, isPlainColour := bytes.CutPrefix(bytes.TrimLeft(command[1:], "0123456789;"), []byte("m"))
		if isPlainColour && !hasPrefix(rest, "\x0f") && !hasPrefix(rest, `\`) { // either may be a part of the match
			return len(text), len(line) - len(rest)
		}
	}
	if at := commandPattern.FindSubmatchIndex(line); at != nil {
		return at[0], at[1]
	}
	return -1, -1
}

// plainForm returns what replaces an escape sequence. Only a return to the start of the line or screen is a redraw: text at any
// other position may stand beside what was printed before.
func plainForm(command string) string {
	switch command[1:] {
	case "[A":
		return cursorUp
	case "[K", "[0K", "[J", "[0J":
		return eraseRest
	case "[1K", "[2K", "[2J":
		return erasure
	case "[G", "[0G", "[1G", "[H":
		return "\r"
	}
	switch strings.TrimLeft(command[1:], "[0123456789;") {
	case "B", "C", "D", "E", "F", "G", "H", "d", "f":
		return " "
	}
	return ""
}

// isColour reports whether an escape sequence only colours text. The usual ones need no pattern.
func isColour(command []byte) bool {
	return hasSuffix(command, "m") || string(command) == eraseRest || len(withoutColours(command)) == 0
}

// unindentLogLine returns text, which is what remains of a line in which a terminal command followed head. If head is empty apart
// from envelopes, and a log line follows it, the result lacks that line's indentation: a line that is drawn in place of a status
// does not continue the record before it.
func unindentLogLine(text, head []byte) []byte {
	rest, hasHead := bytes.CutPrefix(text, head)
	unindented := bytes.TrimLeft(rest, "\r \t")
	if !hasHead || len(unindented) == len(rest) {
		return text
	}
	_ = guard.Run(func() { // after a panic, the indentation is kept
		if hasOnlyEnvelopes(head) && endsRedraw(unindented) {
			erasureLen := bytes.LastIndexByte(rest[:len(rest)-len(unindented)], '\r') + 1 // it may separate head from the log line
			text = slices.Concat(head, rest[:erasureLen], unindented)
		}
	})
	return text
}

// hasOnlyEnvelopes reports whether text is empty once its envelopes are removed.
func hasOnlyEnvelopes(text []byte) bool {
	for range maxSubpipelineDepth {
		_, inner, ok := unwrapEnvelope(text)
		if !ok {
			break
		}
		text = inner
	}
	return len(text) == 0
}

// cutErased separates the text that a line has erased from a log line that was printed in its place. For any other line, after is
// nil. Plain text does not end a record: tqdm erases its bar before each print, and a shell wraps a long command in the same way.
func cutErased(line []byte) (erased, after []byte) {
	if bytes.IndexByte(line, '\r') < 0 { // many times faster than CutLast
		return nil, nil
	}
	erased, after, found := bytes.CutLast(line, []byte(erasure))
	if !found || !endsRedraw(trimIndent(after)) {
		return nil, nil
	}
	return erased, after
}

// withoutMovements returns a line of the splitter as the text of a record.
func withoutMovements(line []byte) []byte {
	if bytes.IndexByte(line, '\r') < 0 && bytes.IndexByte(line, 0x1b) < 0 {
		return line
	}
	return bytes.ReplaceAll(bytes.ReplaceAll(line, []byte(erasure), []byte("\r")), []byte(cursorUp), nil)
}
