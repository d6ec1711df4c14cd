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

// A member describes the protobuf field that a JSON key maps to.
type member struct {
	tag          tag
	messageType  string // the name of its type in members; "" for a scalar
	repeated     bool
	appendScalar func(dst, text []byte) ([]byte, error)
}

// members lists the supported keys, by message. Others are ignored, as the specification requires.
var members = map[string]map[string]member{
	"request": {"resourceLogs": {tag: requestResources, messageType: "resources", repeated: true}},
	"resources": {
		"resource":  {tag: resourcesResource, messageType: "resource"},
		"scopeLogs": {tag: resourcesScopes, messageType: "scopes", repeated: true},
	},
	"resource": {"attributes": {tag: resourceAttributes, messageType: "pair", repeated: true}},
	"scopes": {
		"scope":      {tag: scopesScope, messageType: "scope"},
		"logRecords": {tag: scopesRecords, messageType: "record", repeated: true},
	},
	"scope": {
		"name":       {tag: scopeName, appendScalar: appendText},
		"attributes": {tag: scopeAttributes, messageType: "pair", repeated: true},
	},
	"record": {
		"timeUnixNano":         {tag: recordTime, appendScalar: appendNanos},
		"observedTimeUnixNano": {tag: recordObserved, appendScalar: appendNanos},
		"severityNumber":       {tag: recordSeverity, appendScalar: appendInt},
		"severityText":         {tag: recordSeverityText, appendScalar: appendText},
		"body":                 {tag: recordBody, messageType: "value"},
		"attributes":           {tag: recordAttributes, messageType: "pair", repeated: true},
		"traceId":              {tag: recordTraceID, appendScalar: appendHex},
		"spanId":               {tag: recordSpanID, appendScalar: appendHex},
		"eventName":            {tag: recordEvent, appendScalar: appendText},
	},
	"pair": {"key": {tag: pairKey, appendScalar: appendText}, "value": {tag: pairValue, messageType: "value"}},
	"value": {
		"stringValue": {tag: valueString, appendScalar: appendText},
		"boolValue":   {tag: valueBool, appendScalar: appendBool},
		"intValue":    {tag: valueInt, appendScalar: appendInt},
		"doubleValue": {tag: valueDouble, appendScalar: appendDouble},
		"bytesValue":  {tag: valueBytes, appendScalar: appendBase64},
		"arrayValue":  {tag: valueArray, messageType: "array"},
		"kvlistValue": {tag: valueObject, messageType: "object"},
	},
	"array":  {"values": {tag: listValues, messageType: "value", repeated: true}},
	"object": {"values": {tag: listValues, messageType: "pair", repeated: true}},
}

// A transcoder writes what its scanner reads as protobuf.
type transcoder struct {
	scanner
	out []byte
}

// fromJSON transcodes an ExportLogsServiceRequest to protobuf. A bad value in a record, a scope or a resource becomes a
// faultTag field.
func fromJSON(text []byte) ([]byte, error) {
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	t := transcoder{scanner{text: text}, make([]byte, 0, len(text))} // only faults take more room than their JSON
	if t.peek() != '{' {
		return nil, errors.New("not a JSON object")
	}
	t.message("request", 0)
	t.pos = jsonline.SkipSpace(text, t.pos)
	if t.pos < len(text) {
		t.failExpected("the end")
	}
	if t.err == nil && len(t.out) == 0 && jsonline.Lookup(text, "resource_logs") != nil {
		return nil, errors.New("keys are in lowerCamelCase, such as resourceLogs")
	}
	return t.out, t.err
}

// message converts the next object. depth is the number of enclosing values.
func (t *transcoder) message(name string, depth int) {
	known := members[name]
	t.object(func(key []byte) {
		m, ok := known[string(key)]
		switch {
		case !ok || t.peek() == 'n' && bytes.HasPrefix(t.text[t.pos:], []byte("null")):
			t.value()
		case !m.repeated:
			t.field(m, key, depth)
		case t.peek() == '[':
			t.list(']', func() { t.field(m, key, depth) })
		case m.hasRecords():
			t.err = fmt.Errorf("%s: not an array", key)
		default:
			t.writeFault(key, "not an array", t.value())
		}
	})
}

// hasRecords reports whether the member is a record or contains records.
func (m member) hasRecords() bool {
	return m.messageType == "resources" || m.messageType == "scopes" || m.messageType == "record"
}

func (t *transcoder) field(m member, key []byte, depth int) {
	if m.appendScalar != nil {
		t.scalar(m, key)
		return
	}
	if m.messageType == "value" {
		depth++
	}
	t.out = protowire.AppendVarint(t.out, uint64(m.tag))
	at := len(t.out)
	switch {
	case depth > maxDepth+1:
		t.value()
		t.out = protowire.AppendString(protowire.AppendVarint(t.out, uint64(faultTag)), msgTooDeep)
	case t.peek() == '{':
		t.message(m.messageType, depth)
	case m.hasRecords() && m.messageType != "record":
		t.err = fmt.Errorf("%s: not a JSON object", key)
	default:
		t.writeFault(key, "not a JSON object", t.value())
	}
	var length [10]byte
	t.out = slices.Insert(t.out, at, protowire.AppendVarint(length[:0], uint64(len(t.out)-at))...)
}

func (t *transcoder) scalar(m member, key []byte) {
	nested := t.peek() == '{' || t.peek() == '['
	value := t.value()
	if nested {
		t.writeFault(key, "not a string, a number or a boolean", value)
		return
	}
	out, err := m.appendScalar(protowire.AppendVarint(t.out, uint64(m.tag)), unquote(value))
	if err != nil {
		t.writeFault(key, err.Error(), value)
		return
	}
	t.out = out
}

// writeFault writes a faultTag field with the problem and the beginning of the value.
func (t *transcoder) writeFault(key []byte, problem string, value []byte) {
	text := fmt.Appendf(nil, "%s: %s: %s", key, problem, value[:min(len(value), maxFaultLen)])
	t.out = protowire.AppendBytes(protowire.AppendVarint(t.out, uint64(faultTag)), text)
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
