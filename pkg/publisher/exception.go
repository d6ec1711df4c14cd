package publisher

import (
	"fmt"
	"log/slog"
	"reflect"
	"runtime"
	"strings"

	"github.com/logbraid/logbraid/pkg/record"
)

// Exception logs err at level error, with a stack trace. That is the error's own if it, or an error that it
// wraps, has one; the innermost counts. Otherwise it is the stack of the call.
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
	budget := maxWrapped
	stack := innermostStack(err, &budget)
	if stack == "" {
		var pcs [64]uintptr
		stack = formatFrames(pcs[:runtime.Callers(3, pcs[:])])
	}
	return append([]slog.Attr{slog.Any("error", err), slog.String("stack", stack)}, attrs...)
}

// maxWrapped is how many errors are searched for a stack: an error may wrap itself.
const maxWrapped = 100

func innermostStack(err error, budget *int) string {
	defer func() { _ = recover() }() // the methods are the program's, and err may be a nil pointer
	if *budget--; err == nil || *budget < 0 {
		return ""
	}
	var wrapped []error
	switch err := err.(type) {
	case interface{ Unwrap() error }:
		wrapped = []error{err.Unwrap()}
	case interface{ Unwrap() []error }:
		wrapped = err.Unwrap()
	}
	for _, inner := range wrapped {
		if stack := innermostStack(inner, budget); stack != "" {
			return stack
		}
	}
	return ownStack(err)
}

func ownStack(err error) string {
	// By reflection, because each library has a type of its own for the result. The names are constants so
	// that the linker can still drop unused methods.
	v := reflect.ValueOf(err)
	for _, m := range []reflect.Value{v.MethodByName("StackTrace"), v.MethodByName("Callers"), v.MethodByName("Stack")} {
		if !m.IsValid() || m.Type().NumIn() != 0 || m.Type().NumOut() != 1 {
			continue
		}
		switch stack := m.Call(nil)[0]; {
		case stack.Kind() == reflect.String:
			return stack.String()
		case stack.Kind() != reflect.Slice:
		case stack.Type().Elem().Kind() == reflect.Uint8:
			return string(stack.Bytes())
		case stack.Type().Elem().Kind() == reflect.Uintptr:
			pcs := make([]uintptr, stack.Len())
			for i := range pcs {
				pcs[i] = uintptr(stack.Index(i).Uint())
			}
			return formatFrames(pcs)
		}
	}
	if text := fmt.Sprintf("%+v", err); strings.Count(text, "\n") > strings.Count(err.Error(), "\n") {
		return text
	}
	return ""
}

// formatFrames writes a stack in the runtime's layout, which error grouping reads.
func formatFrames(pcs []uintptr) string {
	var b strings.Builder
	frames := runtime.CallersFrames(pcs)
	for more := len(pcs) > 0; more; {
		var f runtime.Frame
		f, more = frames.Next()
		fmt.Fprintf(&b, "%s(...)\n\t%s:%d\n", f.Function, f.File, f.Line)
	}
	return b.String()
}
