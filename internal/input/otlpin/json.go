package otlpin

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// A JSON request is rewritten as protobuf, so that one piece of code gives requests their meaning.

// A member says which field a JSON key stands for.
type member struct {
	tag      tag
	message  string // the name of its type in members; "": a scalar
	repeated bool
	scalar   func(dst []byte, text string) ([]byte, error)
}

// members has the keys that we read, by message. Others are ignored, as the specification wants.
var members = map[string]map[string]member{
	"request": {"resourceLogs": {tag: requestResources, message: "resources", repeated: true}},
	"resources": {
		"resource":  {tag: resourcesResource, message: "resource"},
		"scopeLogs": {tag: resourcesScopes, message: "scopes", repeated: true},
	},
	"resource": {"attributes": {tag: resourceAttributes, message: "pair", repeated: true}},
	"scopes": {
		"scope":      {tag: scopesScope, message: "scope"},
		"logRecords": {tag: scopesRecords, message: "record", repeated: true},
	},
	"scope": {
		"name":       {tag: scopeName, scalar: appendText},
		"attributes": {tag: scopeAttributes, message: "pair", repeated: true},
	},
	"record": {
		"timeUnixNano":         {tag: recordTime, scalar: appendNanos},
		"observedTimeUnixNano": {tag: recordObserved, scalar: appendNanos},
		"severityNumber":       {tag: recordSeverity, scalar: appendInt},
		"severityText":         {tag: recordSeverityText, scalar: appendText},
		"body":                 {tag: recordBody, message: "value"},
		"attributes":           {tag: recordAttributes, message: "pair", repeated: true},
		"traceId":              {tag: recordTraceID, scalar: appendHex},
		"spanId":               {tag: recordSpanID, scalar: appendHex},
		"eventName":            {tag: recordEvent, scalar: appendText},
	},
	"pair": {"key": {tag: pairKey, scalar: appendText}, "value": {tag: pairValue, message: "value"}},
	"value": {
		"stringValue": {tag: valueString, scalar: appendText},
		"boolValue":   {tag: valueBool, scalar: appendBool},
		"intValue":    {tag: valueInt, scalar: appendInt},
		"doubleValue": {tag: valueDouble, scalar: appendDouble},
		"bytesValue":  {tag: valueBytes, scalar: appendBase64},
		"arrayValue":  {tag: valueArray, message: "array"},
		"kvlistValue": {tag: valueObject, message: "object"},
	},
	"array":  {"values": {tag: listValues, message: "value", repeated: true}},
	"object": {"values": {tag: listValues, message: "pair", repeated: true}},
}

// fromJSON returns an ExportLogsServiceRequest as protobuf.
func fromJSON(text []byte) ([]byte, error) {
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	request, err := appendMessage(nil, "request", text)
	if err == nil && len(request) == 0 && jsonline.Lookup(text, "resource_logs") != nil {
		return nil, errors.New("keys are in lowerCamelCase, such as resourceLogs")
	}
	return request, err
}

func appendMessage(dst []byte, name string, object []byte) (_ []byte, err error) {
	valid := jsonline.ScanObject(object, func(key, value []byte) {
		m, known := members[name][string(jsonline.Unescape(key))]
		if !known || err != nil || string(value) == "null" {
			return
		}
		if m.repeated {
			dst, err = m.appendAll(dst, value)
		} else {
			dst, err = m.append(dst, value)
		}
		if err != nil {
			err = fmt.Errorf("%s: %w", key, err)
		}
	})
	if !valid {
		return nil, errors.New("not a JSON object, or nested more than 200 deep")
	}
	return dst, err
}

// appendAll takes a valid JSON value.
func (m member) appendAll(dst, array []byte) (_ []byte, err error) {
	if array[0] != '[' {
		return nil, errors.New("not an array")
	}
	for i := jsonline.SkipSpace(array, 1); array[i] != ']' && err == nil; {
		end, _ := jsonline.ScanValue(array, i, jsonline.MaxDepth)
		dst, err = m.append(dst, array[i:end])
		i = jsonline.SkipSpace(array, end)
		if array[i] == ',' {
			i = jsonline.SkipSpace(array, i+1)
		}
	}
	return dst, err
}

func (m member) append(dst, value []byte) (_ []byte, err error) {
	dst = protowire.AppendVarint(dst, uint64(m.tag))
	if m.scalar != nil {
		if value[0] == '{' || value[0] == '[' {
			return nil, errors.New("not a string, a number or a boolean")
		}
		return m.scalar(dst, jsonline.Text(value))
	}
	at := len(dst)
	dst, err = appendMessage(dst, m.message, value)
	if err != nil {
		return nil, err
	}
	var length [10]byte
	return slices.Insert(dst, at, protowire.AppendVarint(length[:0], uint64(len(dst)-at))...), nil
}

func appendText(dst []byte, text string) ([]byte, error) {
	return protowire.AppendString(dst, text), nil
}

func appendBool(dst []byte, text string) ([]byte, error) {
	if text != "true" && text != "false" {
		return nil, errors.New("not a boolean")
	}
	return protowire.AppendVarint(dst, protowire.EncodeBool(text == "true")), nil
}

func appendInt(dst []byte, text string) ([]byte, error) {
	n, err := strconv.ParseInt(plainInteger(text), 10, 64)
	if err != nil {
		return nil, errors.New("not an integer of 64 bits")
	}
	return protowire.AppendVarint(dst, uint64(n)), nil
}

func appendNanos(dst []byte, text string) ([]byte, error) {
	n, err := strconv.ParseUint(plainInteger(text), 10, 64)
	if err != nil {
		return nil, errors.New("not nanoseconds since 1970")
	}
	return protowire.AppendFixed64(dst, n), nil
}

// plainInteger spells 1e3 and 1000.0 as 1000: protobuf's JSON mapping allows them.
func plainInteger(text string) string {
	if f, err := strconv.ParseFloat(text, 64); err != nil || !strings.ContainsAny(text, ".eE") || len(text) > 40 || math.Abs(f) > 1e20 || math.Abs(f) < 1 {
		return strings.TrimSuffix(text, ".0")
	}
	if r, ok := new(big.Rat).SetString(text); ok && r.IsInt() {
		return r.Num().String()
	}
	return text
}

func appendDouble(dst []byte, text string) ([]byte, error) {
	f, err := strconv.ParseFloat(text, 64) // also "NaN" and "Infinity"
	if err != nil {
		return nil, errors.New("not a number")
	}
	return protowire.AppendFixed64(dst, math.Float64bits(f)), nil
}

func appendHex(dst []byte, text string) ([]byte, error) {
	id, err := hex.DecodeString(text)
	if err != nil {
		return nil, errors.New("not hexadecimal")
	}
	return protowire.AppendBytes(dst, id), nil
}

func appendBase64(dst []byte, text string) ([]byte, error) {
	encoding := base64.RawStdEncoding
	if strings.ContainsAny(text, "-_") {
		encoding = base64.RawURLEncoding
	}
	b, err := encoding.DecodeString(strings.TrimRight(text, "="))
	if err != nil {
		return nil, errors.New("not base64")
	}
	return protowire.AppendBytes(dst, b), nil
}
