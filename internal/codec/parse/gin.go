package parse

import (
	"bytes"
	"slices"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/pkg/record"
)

// The web framework gin reports a recovered panic in a form of its own, in which frames are not indented:
//
//	2026/03/10 10:00:01 [Recovery] 2026/03/10 - 10:00:01 panic recovered:
//	GET /cart HTTP/1.1                  in debug mode: the request, its headers and blank lines
//	assignment to entry in nil map      the panic's value
//	/src/shop/cart.go:22 (0x8403a7)
//		addItem: cart[id] = 1           only where the source file is readable

const ginHeaderEnd = "panic recovered:"

var (
	ginHeaderPattern   = lazyregexp.New(`^[\d/]+ [\d:]+ \[Recovery\] [\d/]+ - [\d:]+ ` + ginHeaderEnd + `$`)
	ginFramePattern    = lazyregexp.New(`(?m)^\S.*:\d+ \(0x[0-9a-f]+\)$`)
	requestLinePattern = lazyregexp.New(`^\S+ \S+ HTTP/\d\.\d\n`)
)

func isGinHeader(line []byte) bool {
	return hasSuffix(line, ginHeaderEnd) && ginHeaderPattern.Match(line)
}

func isGinFrame(line []byte) bool { return hasSuffix(line, ")") && ginFramePattern.Match(line) }

// kindAfterGinHeader is kindOf for a block that began with gin's header. Any text may precede the first frame.
func (j *joiner) kindAfterGinHeader(line []byte) lineKind {
	switch {
	case isGinFrame(line):
		return frameLine
	case !j.isTrace && !isGinHeader(line):
		return tentative
	case !isBlank(line) && isSpace(line[0]) && isGinFrame(j.prev):
		return continuation
	}
	return unrelated
}

// ginMessage returns the message for a panic, given the lines after its header.
func ginMessage(lines []byte) []byte {
	if at := ginFramePattern.FindStringSubmatchIndex(unsafeString(lines)); at != nil {
		lines = lines[:at[0]]
	}
	value := bytes.TrimSpace(lines)
	if requestLinePattern.Match(value) {
		requestEnd := bytes.Index(value, []byte("\n\n"))
		if requestEnd < 0 { // journald drops blank lines
			requestEnd = bytes.LastIndexByte(value, '\n')
		}
		value = bytes.TrimSpace(value[requestEnd:])
	}
	return bytes.TrimSpace(slices.Concat([]byte(ginHeaderEnd+" "), value))
}

// detectGinPanic is detectSeverity for gin's report. It returns false for any other text.
func detectGinPanic(text []byte) (Severity, bool) {
	if !bytes.Contains(text, []byte(ginHeaderEnd)) {
		return Severity{}, false
	}
	text = bytes.TrimSpace(bytes.ReplaceAll(withoutColours(text), []byte("\r\n"), []byte("\n")))
	header, rest, _ := bytes.Cut(text, []byte("\n"))
	if !isGinHeader(header) {
		return Severity{}, false
	}
	return Severity{Level: record.Error, Message: string(ginMessage(rest)), Stack: string(text), HasGoroutineTrace: true}, true
}
