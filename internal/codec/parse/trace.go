package parse

import (
	"bytes"
	"cmp"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/pkg/record"
)

const (
	tracebackHeader = "Traceback (most recent call last):"
	groupHeader     = "  + Exception Group " + tracebackHeader // of the outermost ExceptionGroup
	stackInfoHeader = "Stack (most recent call last):"         // of stack_info, where nothing was raised
)

// startBlock begins the record of a block. The first line is its message, and the others are its stack. If the first line of
// a trace is uninformative, such as Python's "Traceback", the exception becomes the message, and the whole trace the stack.
func (d Defaults) startBlock(l *encode.Line, b *block) {
	mayBeFailure := b.isTrace || b.mayBeTrace || hasPrefix(b.message, "panic: ") // with GOTRACEBACK=none, a panic has no frames
	if mayBeFailure && d.fileParser == nil {                                     // a reader shows a file as it is
		redacted := b.withoutPasswords()
		b = &redacted
	}
	h := b.head
	message := b.message
	stack := bytes.TrimLeft(b.rest, "\n")
	if !b.isTrace || hasPrefix(stack, stackInfoHeader) {
		warnsByDefault := h.level == 0 && d.Level > record.Info
		if warnsByDefault && (isProgress(message) || isShellTrace(message)) {
			h.level = record.Info // these are not warnings, although they go to standard error
		}
		d.start(l, h, b.envelope.withPrefix(message))
		l.Stack(unsafeString(toValidUTF8(stack)))
		h.addFields(l, message)
		return
	}
	exception := b.exception()
	if bytes.HasPrefix(message, exception) {
		exception = message
	}
	isUninformative := h.level == 0 && !h.hasTime || b.isGinPanic
	if isUninformative && !bytes.Equal(exception, message) {
		if b.part <= 1 {
			stack = append(append(bytes.Clone(message), '\n'), stack...)
		}
		message = exception
		h.level = max(readHead(exception).level, record.Error)
	} else {
		message = b.envelope.withPrefix(message)
	}
	h.level = cmp.Or(h.level, record.Error)
	d.start(l, h, message)
	first, _, _ := bytes.Cut(stack, []byte("\n"))
	if !h.tabSeparated || !isFunctionName(first) { // zap's stack shows where the call was, not what went wrong
		l.Str("error", unsafeString(toValidUTF8(exception)))
	}
	l.Stack(unsafeString(toValidUTF8(stack)))
	h.addFields(l, b.message)
}

// withoutPasswords returns a copy of b with the passwords of URLs redacted. A runtime prints a trace, so the program
// cannot hide them itself.
func (b *block) withoutPasswords() block {
	redacted := *b
	redacted.message = encode.RedactURLBytes(b.message)
	redacted.rest = encode.RedactURLBytes(b.rest)
	if len(b.head.msg) > 0 {
		redacted.head.msg = encode.RedactURLBytes(b.head.msg)
	}
	return redacted
}

// exception returns the text of a trace that describes the failure. In a Python chain that is the last exception, the one
// that propagated. In other languages it is the first, because they print the causes after it.
func (b *block) exception() []byte {
	if b.isGinPanic {
		return ginMessage(b.rest)
	}
	text, _, _ := bytes.Cut(append(bytes.Clone(b.message), b.rest[:len(b.rest)-b.looseLen]...), []byte("\n"+stackInfoHeader))
	text, _, _ = bytes.Cut(text, []byte("\nCall stack:\n")) // of a logging call that failed
	if i := bytes.Index(text, []byte("+ Exception Group Traceback")); i >= 0 {
		for line := range bytes.SplitSeq(text[i:], []byte("\n")) {
			if rest, ok := bytes.CutPrefix(bytes.TrimLeft(line, " "), []byte("| ")); ok && !isBlank(rest) && rest[0] != ' ' {
				return rest
			}
		}
	}
	if i := bytes.LastIndex(text, []byte(tracebackHeader)); i >= 0 {
		if exception := pythonException(text[i:]); exception != nil {
			return exception
		}
		return b.message
	}
	for line := range bytes.SplitSeq(text, []byte("\n")) {
		if len(line) > 0 && describesFailure(line) {
			return bytes.TrimPrefix(line, []byte("Next "))
		}
	}
	return b.message
}

// describesFailure reports whether a non-empty line of a trace describes the failure. V8's "/path/file.js:3" only locates it.
func describesFailure(line []byte) bool {
	if beginsException(line) && line[0] != '/' {
		return true
	}
	return hasPrefix(line, "fatal error: ") || hasPrefix(line, "WARNING: DATA RACE")
}

// pythonException returns the end of a traceback: the exception and its message, which may span several lines. It returns
// nil for any other text.
func pythonException(stack []byte) []byte {
	if !hasPrefix(stack, tracebackHeader) {
		return nil
	}
	stack = bytes.TrimRight(stack, "\n")
	rest := stack[max(0, bytes.LastIndex(stack, []byte("\n  File "))+1):]
	for {
		line, after, more := bytes.Cut(rest, []byte("\n"))
		inFrames := hasPrefix(line, "  ") || hasPrefix(line, "> File ") || hasPrefix(line, "Traceback")
		switch {
		case len(line) > 0 && !inFrames:
			return rest
		case !more:
			return nil // the trace is truncated
		}
		rest = after
	}
}

// isShellTrace recognizes what set -x prints with the default PS4: a plus sign for each level of nesting, then the command.
func isShellTrace(line []byte) bool {
	return hasPrefix(line, "+") && hasPrefix(bytes.TrimLeft(line, "+"), " ")
}
