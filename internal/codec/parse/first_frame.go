package parse

import (
	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/pkg/record"
)

// Printed data can look like a stack frame: "404: 3", "ToTensor()", "at 10:30". Such a line continues a trace. It begins
// one, and so makes an error, only after a line that announces a trace.

var (
	// dataItem matches the start of an item of JSON, YAML or a list, omitted rows, or a regular expression.
	dataItem = lazyregexp.New(`^(["'{]|- |[A-Za-z_][\w./-]*: |\.\.\. |\^[^ ^~-])`)
	// numberOrPhrase matches the start of "404: 3", "at 10:30" and "at least: 3", but also of frames of Rust and Node.
	numberOrPhrase = lazyregexp.New(`^(\d|at \d|at [a-z]+[ :])`)
	// codeReference matches a qualified name, an address with its symbol, a position in a source file, or V8's index of a promise.
	codeReference = lazyregexp.New(`::[A-Za-z_<{]|\+0x|\b0x[[:xdigit:]]+:? +\S|\.[A-Za-z]\w*:\d|\D:\d+:\d|:in |\(<anonymous>|\(index \d`)
	// traceHeading matches a line that runtimes print before their frames.
	traceHeading = lazyregexp.New(`(?i:traceback|(back|stack) ?trace|call ?stack|\bgoroutine\b|\bpanic(ked)?\b)|^(Error|Caused by|Stack): *$`)
)

// mayBeFirstFrame reports whether text, which isFrame accepts, makes the open block a trace.
func (j *joiner) mayBeFirstFrame(text []byte) bool {
	if j.head.level == 0 && isTestLog(text) {
		return false
	}
	return j.announcesTrace() || !mayBeData(text)
}

// announcesTrace reports whether the open block has an error, an exception or the heading of a trace.
func (j *joiner) announcesTrace() bool {
	if j.head.level >= record.Error || j.inException || j.isPythonTrace {
		return true
	}
	return isTraceHeading(j.message) || isTraceHeading(j.prev)
}

func isTraceHeading(line []byte) bool {
	return traceHeading.Match(line[:min(len(line), maxHeadBytes)])
}

// mayBeData reports whether a frame could as well be printed data.
func mayBeData(frame []byte) bool {
	if dataItem.Match(frame) {
		return true
	}
	return (isGoCallFrame(frame) || numberOrPhrase.Match(frame)) && !codeReference.Match(frame)
}

// trackTraceLikeData notes an indented line that could be part of a trace, but was taken for data or for a padded log line.
func (j *joiner) trackTraceLikeData(line []byte, k lineKind) {
	if k == frameLine || isBlank(line) || !isSpace(line[0]) {
		return
	}
	text := trimIndent(line)
	isPaddedLogLine := k == unrelated && j.hasPaddedLevel(line)
	if isPaddedLogLine || isFrame(text) && mayBeData(text) {
		j.markTraceLike()
	}
}

// markTraceLike hides passwords as in one trace: from the open block up to a record whose first line cannot be in a trace.
func (j *joiner) markTraceLike() {
	j.mayBeTrace = true
	j.inTraceLikeData = true
}

// mayBeInTrace reports whether a non-blank line has a form that occurs between or after frames.
func mayBeInTrace(line []byte) bool {
	for _, m := range traceMarkers {
		if hasPrefix(line, m.prefix) {
			return true
		}
	}
	return isSpace(line[0]) || hasSuffix(line, ":") || isGoCallFrame(line) || isException(line) || isRegisterLine(line)
}
