package logrusmask

import (
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
)

// appendPrinted appends a value as the stock formatter prints it whose output is of the same kind as out.
func appendPrinted(dst []byte, value any, out string) []byte {
	switch v := value.(type) {
	case string:
		return append(dst, v...)
	case int:
		return strconv.AppendInt(dst, int64(v), 10)
	case bool:
		return strconv.AppendBool(dst, v)
	case float64:
		if isJSON(out) {
			return encode.AppendValue(dst, value)
		}
		return strconv.AppendFloat(dst, v, 'g', -1, 64)
	case time.Duration:
		if isJSON(out) {
			return strconv.AppendInt(dst, int64(v), 10)
		}
		return append(dst, v.String()...)
	case []byte: // logrus prints it as text, and fmt as a list of numbers
		if !isJSON(out) && !strings.Contains(out, strings.TrimSuffix(fmt.Sprint(v[:min(len(v), 2)]), "]")) {
			return append(dst, v...)
		}
	}
	if isContainer(value) && isJSON(out) {
		return append(dst, jsonText(value)...)
	}
	return fmt.Append(dst, value)
}

func isJSON(out string) bool {
	members, isObject := strings.CutPrefix(out, "{")
	return isObject && strings.HasPrefix(strings.TrimSpace(members), `"`)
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
	switch value := value.(type) {
	case string, int, bool, float64:
		return false
	case []byte:
		return text != string(value)
	case json.RawMessage:
		return text != string(value)
	}
	return isContainer(value) && strings.Contains(text, "0x")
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
	switch reflect.ValueOf(value).Kind() {
	case reflect.Array, reflect.Map, reflect.Pointer, reflect.Slice, reflect.Struct:
		return !isError(value)
	}
	return false
}

// jsonText returns a value as JSON, or "" if it has no such form.
func jsonText(value any) string {
	defer func() { _ = recover() }() // of a MarshalJSON that the formatter may never call
	text, _ := json.Marshal(value)
	return string(text)
}
