package encode

import (
	"bytes"
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/base/lazyregexp"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// saveFieldStack saves the stack trace in a field's value, as the fallback for a record without an explicit one. The field itself
// is stored as usual. The first trace wins, except that bytes under the key "stack" override any other, and so does an error
// that displaces the record's error.
func (l *Line) saveFieldStack(key string, v any) {
	switch v := v.(type) {
	case error:
		displacesError := key == "error" && len(l.groups) == 0 && len(l.err) > 0 && l.layer.takesError
		if len(l.stack) == 0 && (len(l.fieldStack) == 0 || displacesError) {
			budget := maxWrapped
			if stack := innermostStack(v, &budget, printedFrames); stack != "" {
				l.fieldStack = jsonline.AppendString(l.fieldStack[:0], stack)
			}
		}
	case []byte:
		namedStack := key == "stack" && bytes.Contains(v, []byte("\n\t")) && utf8.Valid(v)
		if namedStack || len(l.fieldStack) == 0 && isGoroutineDump(v) {
			l.fieldStack = jsonline.AppendString(l.fieldStack[:0], string(v))
		}
	}
}

// goroutineHeaderPattern allows for profiler labels, which Go prints since 1.27: "goroutine 7 [running] {job: a}:".
var goroutineHeaderPattern = lazyregexp.New(`^goroutine \d+ [^\n]*\](?: \{[^\n]*\})?:\n`)

func isGoroutineDump(b []byte) bool {
	return bytes.HasPrefix(b, []byte("goroutine ")) && goroutineHeaderPattern.Match(b)
}

// StackOf returns the stack trace of err, or of the innermost error in it that has one. An error has one if a method
// StackTrace, Callers or Stack returns it, or if %+v prints more lines than its message has.
func StackOf(err error) string {
	budget := maxWrapped
	return RedactURLs(innermostStack(err, &budget, directStack)) // it may repeat the message
}

// maxWrapped limits how many errors are searched for a stack, because an error may wrap itself.
const maxWrapped = 100

func innermostStack(err error, budget *int, stackOf func(error) string) string {
	defer func() { _ = recover() }() // the methods are user code, and err may be a nil pointer
	*budget--
	if err == nil || *budget < 0 {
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
		if stack := innermostStack(inner, budget, stackOf); stack != "" {
			return stack
		}
	}
	return stackOf(err)
}

func directStack(err error) string {
	if stack, ok := stackByMethod(err); ok {
		return stack
	}
	if text := fmt.Sprintf("%+v", err); strings.Count(text, "\n") > strings.Count(err.Error(), "\n") {
		return text
	}
	return ""
}

// printedFrames returns the frames of an error that prints them for %+v, the verb that slog's text handler uses. It runs for
// every logged error, so it avoids reflection for errors that are not Formatters. The message is omitted, because
// ReplaceAttr may redact it by its key.
func printedFrames(err error) string {
	if _, ok := err.(fmt.Formatter); !ok {
		return ""
	}
	if stack, ok := stackByMethod(err); ok {
		return framesIn(stack)
	}
	return framesIn(fmt.Sprintf("%+v", err))
}

// framesIn returns the lines of text that are source locations, each preceded by its function's line.
func framesIn(text string) string {
	var b strings.Builder
	var function string
	for line := range strings.Lines(text) {
		trimmed := strings.TrimSpace(line)
		switch {
		case line[0] != '\t' && line[0] != ' ' || !isSourceLocation(trimmed):
			function = trimmed
			continue
		case strings.Contains(function, ".") && (!strings.Contains(function, " ") || strings.HasSuffix(function, ")")):
			b.WriteString(function + "\n")
		}
		b.WriteString("\t" + trimmed + "\n")
		function = ""
	}
	return b.String()
}

func isSourceLocation(line string) bool {
	_, rest, ok := strings.Cut(line, ".go:")
	if !ok {
		_, rest, _ = strings.Cut(line, ".s:")
	}
	return rest != "" && jsonline.IsDigit(rest[0]) && !strings.Contains(rest, ": ")
}

func stackByMethod(err error) (string, bool) {
	// Reflection is needed because each library has its own result type. The names are constants so that the linker can
	// still drop unused methods.
	v := reflect.ValueOf(err)
	for _, m := range []reflect.Value{v.MethodByName("StackTrace"), v.MethodByName("Callers"), v.MethodByName("Stack")} {
		if !m.IsValid() || m.Type().NumIn() != 0 || m.Type().NumOut() != 1 {
			continue
		}
		switch stack := m.Call(nil)[0]; {
		case stack.Kind() == reflect.String:
			return stack.String(), true
		case stack.Kind() != reflect.Slice:
		case stack.Type().Elem().Kind() == reflect.Uint8:
			return string(stack.Bytes()), true
		case stack.Type().Elem().Kind() == reflect.Uintptr:
			pcs := make([]uintptr, stack.Len())
			for i := range pcs {
				pcs[i] = uintptr(stack.Index(i).Uint())
			}
			return FormatFrames(pcs), true
		}
	}
	return "", false
}

// FormatFrames formats a stack in the runtime's layout, which error grouping parses.
func FormatFrames(pcs []uintptr) string {
	var b strings.Builder
	frames := runtime.CallersFrames(pcs)
	for more := len(pcs) > 0; more; {
		var f runtime.Frame
		f, more = frames.Next()
		fmt.Fprintf(&b, "%s(...)\n\t%s:%d\n", f.Function, f.File, f.Line)
	}
	return b.String()
}
