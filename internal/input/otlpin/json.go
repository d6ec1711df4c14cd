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

// A JSON request is transcoded to protobuf, so that one piece of code interprets both formats.

// A fieldSpec describes the protobuf field that a JSON key maps to.
type fieldSpec struct {
	tag          tag
	messageType  string // the name of its type in fieldSpecs; "" for a scalar
	repeated     bool
	appendScalar func(dst, text []byte) ([]byte, error)
}

// fieldSpecs lists the supported keys, by message. Others are ignored, as the specification requires.
var fieldSpecs = map[string]map[string]fieldSpec{
	"request": {"resourceLogs": {tag: tagRequestResources, messageType: "resources", repeated: true}},
	"resources": {
		"resource":  {tag: tagResource, messageType: "resource"},
		"scopeLogs": {tag: tagScopeLogs, messageType: "scopes", repeated: true},
	},
	"resource": {"attributes": {tag: tagResourceAttributes, messageType: "pair", repeated: true}},
	"scopes": {
		"scope":      {tag: tagScope, messageType: "scope"},
		"logRecords": {tag: tagLogRecords, messageType: "record", repeated: true},
	},
	"scope": {
		"name":       {tag: tagScopeName, appendScalar: appendText},
		"attributes": {tag: tagScopeAttributes, messageType: "pair", repeated: true},
	},
	"record": {
		"timeUnixNano":         {tag: tagRecordTime, appendScalar: appendNanos},
		"observedTimeUnixNano": {tag: tagRecordObservedTime, appendScalar: appendNanos},
		"severityNumber":       {tag: tagRecordSeverity, appendScalar: appendInt},
		"severityText":         {tag: tagRecordSeverityText, appendScalar: appendText},
		"body":                 {tag: tagRecordBody, messageType: "value"},
		"attributes":           {tag: tagRecordAttributes, messageType: "pair", repeated: true},
		"traceId":              {tag: tagRecordTraceID, appendScalar: appendHex},
		"spanId":               {tag: tagRecordSpanID, appendScalar: appendHex},
		"eventName":            {tag: tagRecordEventName, appendScalar: appendText},
	},
	"pair": {"key": {tag: tagPairKey, appendScalar: appendText}, "value": {tag: tagPairValue, messageType: "value"}},
	"value": {
		"stringValue": {tag: tagValueString, appendScalar: appendText},
		"boolValue":   {tag: tagValueBool, appendScalar: appendBool},
		"intValue":    {tag: tagValueInt, appendScalar: appendInt},
		"doubleValue": {tag: tagValueDouble, appendScalar: appendDouble},
		"bytesValue":  {tag: tagValueBytes, appendScalar: appendBase64},
		"arrayValue":  {tag: tagValueArray, messageType: "array"},
		"kvlistValue": {tag: tagValueObject, messageType: "object"},
	},
	"array":  {"values": {tag: tagListValues, messageType: "value", repeated: true}},
	"object": {"values": {tag: tagListValues, messageType: "pair", repeated: true}},
}

// A transcoder writes what its scanner reads as protobuf.
type transcoder struct {
	scanner
	out []byte
}

// fromJSON transcodes an ExportLogsServiceRequest to protobuf. A bad value in a record, a scope or a resource becomes a
// tagFault field.
func fromJSON(text []byte) ([]byte, error) {
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	t := transcoder{scanner{text: text}, make([]byte, 0, len(text))} // only faults take more room than their JSON
	if t.peek() != '{' {
		return nil, errors.New("not a JSON object")
	}
	t.transcodeMessage("request", 0)
	t.pos = jsonline.SkipSpace(text, t.pos)
	if t.pos < len(text) {
		t.failExpected("the end")
	}
	if t.err == nil && len(t.out) == 0 && jsonline.Lookup(text, "resource_logs") != nil {
		return nil, errors.New("keys are in lowerCamelCase, such as resourceLogs")
	}
	return t.out, t.err
}

// transcodeMessage converts the next object. depth is the number of enclosing values.
func (t *transcoder) transcodeMessage(name string, depth int) {
	known := fieldSpecs[name]
	t.scanObject(func(key []byte) {
		m, ok := known[string(key)]
		switch {
		case !ok || t.peek() == 'n' && bytes.HasPrefix(t.text[t.pos:], []byte("null")):
			t.scanValue()
		case !m.repeated:
			t.transcodeField(m, key, depth)
		case t.peek() == '[':
			t.scanElements(']', func() { t.transcodeField(m, key, depth) })
		case m.hasRecords():
			t.err = fmt.Errorf("%s: not an array", key)
		default:
			t.writeFault(key, "not an array", t.scanValue())
		}
	})
}

// hasRecords reports whether the field is a record or contains records.
func (s fieldSpec) hasRecords() bool {
	return s.messageType == "resources" || s.messageType == "scopes" || s.messageType == "record"
}

func (t *transcoder) transcodeField(m fieldSpec, key []byte, depth int) {
	if m.appendScalar != nil {
		t.transcodeScalar(m, key)
		return
	}
	if m.messageType == "value" {
		depth++
	}
	t.out = protowire.AppendVarint(t.out, uint64(m.tag))
	at := len(t.out)
	switch {
	case depth > maxDepth+1:
		t.scanValue()
		t.out = protowire.AppendString(protowire.AppendVarint(t.out, uint64(tagFault)), msgTooDeep)
	case t.peek() == '{':
		t.transcodeMessage(m.messageType, depth)
	case m.hasRecords() && m.messageType != "record":
		t.err = fmt.Errorf("%s: not a JSON object", key)
	default:
		t.writeFault(key, "not a JSON object", t.scanValue())
	}
	var length [10]byte
	t.out = slices.Insert(t.out, at, protowire.AppendVarint(length[:0], uint64(len(t.out)-at))...)
}

func (t *transcoder) transcodeScalar(m fieldSpec, key []byte) {
	nested := t.peek() == '{' || t.peek() == '['
	value := t.scanValue()
	if nested {
		t.writeFault(key, "not a string, a number or a boolean", value)
		return
	}
	out, err := m.appendScalar(protowire.AppendVarint(t.out, uint64(m.tag)), jsonline.Unquote(value))
	if err != nil {
		t.writeFault(key, err.Error(), value)
		return
	}
	t.out = out
}

// writeFault writes a tagFault field with the problem and the beginning of the value.
func (t *transcoder) writeFault(key []byte, problem string, value []byte) {
	text := fmt.Appendf(nil, "%s: %s: %s", key, problem, value[:min(len(value), maxFaultLen)])
	t.out = protowire.AppendBytes(protowire.AppendVarint(t.out, uint64(tagFault)), text)
	if len(t.out) > maxBody && t.err == nil {
		t.err = fmt.Errorf("too many malformed values, such as %s", text)
	}
}

func appendText(dst, text []byte) ([]byte, error) {
	return protowire.AppendBytes(dst, text), nil
}

func appendBool(dst, text []byte) ([]byte, error) {
	if string(text) != "true" && string(text) != "false" {
		return nil, errors.New("not a boolean")
	}
	return protowire.AppendVarint(dst, protowire.EncodeBool(string(text) == "true")), nil
}

func appendInt(dst, text []byte) ([]byte, error) {
	n, err := strconv.ParseInt(plainInteger(string(text)), 10, 64)
	if err != nil {
		return nil, errors.New("not an integer of 64 bits")
	}
	return protowire.AppendVarint(dst, uint64(n)), nil
}

func appendNanos(dst, text []byte) ([]byte, error) {
	n, err := strconv.ParseUint(plainInteger(string(text)), 10, 64)
	if err != nil {
		return nil, errors.New("not nanoseconds since 1970")
	}
	return protowire.AppendFixed64(dst, n), nil
}

// plainInteger rewrites 1e3 and 1000.0 as 1000. Protobuf's JSON mapping allows both forms.
func plainInteger(text string) string {
	f, err := strconv.ParseFloat(text, 64)
	floatNotation := err == nil && strings.ContainsAny(text, ".eE")
	outOfRange := len(text) > 40 || math.Abs(f) > 1e20 || math.Abs(f) < 1
	if !floatNotation || outOfRange {
		return strings.TrimSuffix(text, ".0")
	}
	if r, ok := new(big.Rat).SetString(text); ok && r.IsInt() {
		return r.Num().String()
	}
	return text
}

func appendDouble(dst, text []byte) ([]byte, error) {
	f, err := strconv.ParseFloat(string(text), 64) // also "NaN" and "Infinity"
	if err != nil {
		return nil, errors.New("not a number")
	}
	return protowire.AppendFixed64(dst, math.Float64bits(f)), nil
}

func appendHex(dst, text []byte) ([]byte, error) {
	id, err := hex.AppendDecode(nil, text)
	if err != nil {
		return nil, errors.New("not hexadecimal")
	}
	return protowire.AppendBytes(dst, id), nil
}

func appendBase64(dst, text []byte) ([]byte, error) {
	encoding := base64.RawStdEncoding
	if bytes.ContainsAny(text, "-_") {
		encoding = base64.RawURLEncoding
	}
	b, err := encoding.AppendDecode(nil, bytes.TrimRight(text, "="))
	if err != nil {
		return nil, errors.New("not base64")
	}
	return protowire.AppendBytes(dst, b), nil
}
