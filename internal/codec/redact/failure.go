package redact

import (
	"fmt"
	"log/slog"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/internal/codec/encode"
)

// removedText replaces a text that ReplaceAttr has removed. An ending without any reason would read as another ending.
const removedText = "(redacted)"

// ErrorText returns what the field "error" of a record would show of err. It is for text that is stored or printed
// without passing through a publisher. f may be nil.
func (f Func) ErrorText(err error) string {
	return f.textOf("error", f.loggedValue("error", err))
}

// MessageText is like [Func.ErrorText], for a record's message.
func (f Func) MessageText(msg string) string {
	return f.textOf("msg", slog.StringValue(msg))
}

// PanicText returns the message for a recovered panic: "panic: " and its value. f sees an error as the field "error",
// the fields of a struct or map, and the key=value pairs in a text, such as that of log.Panicf. It has yet to see the
// result as a message. f may be nil.
func (f Func) PanicText(recovered any) string {
	switch v := recovered.(type) {
	case *logrus.Entry: // its fields are in the record that logrus has logged, and its context is not for the log
		if v != nil {
			recovered = v.Message
		}
	case error:
		return "panic: " + f.ErrorText(v)
	}
	value := f.loggedValue("", recovered)
	text := encode.RedactURLs(value.String())
	if _, composite := value.Any().(rawJSON); composite {
		return fmt.Sprintf("panic: (%T) %s", recovered, text)
	}
	return "panic: " + f.orIdentity().applyToText(text)
}

// loggedValue returns v as the encoder writes it, with f applied to what is inside it. Unlike with fmt, every field
// has its key, and a slog.LogValuer is resolved.
func (f Func) loggedValue(key string, v any) slog.Value {
	value, _ := f.orIdentity().applyToValue(nil, key, encode.AppendValueAsText(nil, v))
	return value
}

func (f Func) textOf(key string, v slog.Value) string {
	a, kept := f.orIdentity().applyToAttr(nil, key, v)
	emptied := a.Value.String() == "" && v.String() != ""
	if !kept || emptied {
		return removedText
	}
	return a.Value.String()
}

func (f Func) orIdentity() Func {
	if f == nil {
		return func(_ []string, a slog.Attr) slog.Attr { return a }
	}
	return f
}
