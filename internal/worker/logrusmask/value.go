package logrusmask

import (
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
)

var containerKinds = []reflect.Kind{reflect.Array, reflect.Map, reflect.Pointer, reflect.Slice, reflect.Struct}

// printedText returns a value as the stock formatter of the same kind prints it. A container that the formatter has not
// printed may be unsafe for fmt, as a map that contains itself is.
func printedText(value any, isJSON, isPrinted bool) string {
	if _, isDuration := value.(time.Duration); isJSON && (isDuration || isContainer(value)) {
		return jsonText(value)
	}
	if !isPrinted {
		return storedText(value)
	}
	return fmt.Sprint(value)
}

// storedText returns what a reader can get from a value in the log.
func storedText(value any) string {
	if raw, isBytes := value.([]byte); isBytes {
		return string(raw)
	}
	if isContainer(value) {
		return strings.Trim(string(encode.AppendValueAsText(nil, value)), `"`)
	}
	return fmt.Sprint(value)
}

// isOpaque reports whether a value's printed text keeps a mask from seeing what the log stores, as an address does.
func isOpaque(value any, text string) bool {
	_, isBytes := value.([]byte)
	return isBytes || isContainer(value) && strings.Contains(text, "0x")
}

// isEmpty reports whether a value is too plain to be a secret.
func isEmpty(value any) bool {
	v := reflect.ValueOf(value)
	switch v.Kind() {
	case reflect.Slice, reflect.Map:
		return v.Len() == 0
	case reflect.Float32, reflect.Float64:
		return v.IsZero() || math.IsNaN(v.Float()) || math.IsInf(v.Float(), 0)
	}
	return value == nil || v.IsZero()
}

func isError(value any) bool {
	_, ok := value.(error)
	return ok
}

func isContainer(value any) bool {
	return !isError(value) && slices.Contains(containerKinds, reflect.ValueOf(value).Kind())
}

// jsonText returns a value as JSON, or "" if it has no such form.
func jsonText(value any) string {
	defer func() { _ = recover() }() // of a MarshalJSON that the formatter may never call
	text, _ := json.Marshal(value)
	return string(text)
}
