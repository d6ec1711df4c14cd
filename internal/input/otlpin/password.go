package otlpin

import (
	"slices"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/codec/parse"
)

// Libraries put connection URLs into their errors, where the program cannot hide them. So the passwords of URLs are
// redacted in the message, error and stack of a record with an exception, as for the Python module.

// isExceptionKey reports whether an attribute describes an exception. Some bridges send an error under the key that
// the logging call gave it, which the collector reads as in any JSON line.
// Keys inside a body that is a line of JSON do not count.
func isExceptionKey(key string) bool {
	switch key {
	case "exception.message", "exception.type", "exception.stacktrace":
		return true
	}
	return parse.IsErrorOrStackKey(key)
}

// redactField returns an attribute's value, as text or JSON, without URL passwords if it describes an exception.
func redactField(key string, value []byte) []byte {
	if isExceptionKey(key) {
		return encode.RedactURLBytes(value)
	}
	return value
}

// redactMessage returns a record's message without URL passwords if the record has an exception. An agent that joins
// the lines of a stack trace sends it as the message.
func redactMessage(text []byte, attributes []pair) []byte {
	isException := func(p pair) bool { return isExceptionKey(p.key) && len(p.value.bytes) > 0 }
	if slices.ContainsFunc(attributes, isException) || parse.ContainsTrace(text) {
		return encode.RedactURLBytes(text)
	}
	return text
}
