package publisher

import (
	"log/slog"
	"runtime"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/pkg/record"
)

// Exception logs err at level error, with a stack trace. If err or an error that it wraps has a stack trace, the
// innermost one is used; otherwise the stack of the call.
//
// An error has a stack if it has a method StackTrace or Callers that returns program counters, a method
// Stack or StackTrace that returns text, or if %+v prints more lines than its message has.
func (l *Logger) Exception(err error, msg string, attrs ...slog.Attr) {
	if l.Enabled(record.Error) {
		l.log(record.Error, msg, withStack(err, attrs))
	}
}

// withStack puts err and its stack before attrs. The caller's caller is where the program logs.
func withStack(err error, attrs []slog.Attr) []slog.Attr {
	stack := encode.StackOf(err)
	if stack == "" {
		var pcs [64]uintptr
		stack = encode.FormatFrames(pcs[:runtime.Callers(3, pcs[:])])
	}
	return append([]slog.Attr{slog.Any("error", err), slog.String("stack", stack)}, attrs...)
}
