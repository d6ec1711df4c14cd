package parse

import (
	"bytes"
	"slices"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// takeError takes an error: a string, or an object with type, message and stack. It reports whether the record now
// holds all of v. Otherwise v also stays a field.
func (o *object) takeError(v []byte) bool {
	if string(v) == "null" {
		return true
	}
	if v[0] != '{' || jsonline.Lookup(v, "message") == nil {
		o.err = v // a string or another object is used unchanged
		return true
	}
	message := member(v, "message")
	kind, stack := member(v, "type", "name"), member(v, "stack", "stack_trace", "extendedStackTrace")
	taken := 1
	if kind != nil {
		taken++
		if message == nil {
			message = []byte("null") // as Java's loggers print an exception without a message
		}
		message = slices.Concat(kind, []byte(": "), message)
	}
	if message != nil {
		o.err = jsonline.AppendQuoted(nil, message)
	}
	if stack != nil && o.stack == nil && !o.hasStackOtherThan(stack) {
		taken++
		o.stack = stack
	}
	return taken == countMembers(v)
}

func countMembers(object []byte) (n int) {
	jsonline.ScanObject(object, func(_, _ []byte) { n++ })
	return n
}

// hasStackOtherThan reports whether a key of the line will fill the stack with another text.
func (o *object) hasStackOtherThan(stack []byte) bool {
	for i, v := range &o.values {
		if jsonKeys[i].slot == slotStack && hasPrefix(v, `"`) {
			return !bytes.Equal(jsonline.Unquote(v), stack)
		}
	}
	return false
}
