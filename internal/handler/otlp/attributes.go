package otlp

import (
	"bytes"
	"encoding/hex"
	"slices"
	"strconv"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
)

const (
	// Loki refuses a record whose attributes exceed 64 KB in all.
	maxStackLen      = 48 << 10
	truncationMarker = "\n... cut; the log file has the whole stack ...\n"

	maxExactLen = 8 << 10 // see wire.OTLPOriginalValuesKey

	uidKey = "log.record.uid"
)

// conventionalNames maps logbraid's keys to their names in the OpenTelemetry semantic conventions.
var conventionalNames = map[string]string{
	"error": "exception.message", "stack": "exception.stacktrace", "host": "host.name", "pid": "process.pid",
}

// A pair is a key, unescaped, and its JSON value.
type pair struct{ key, value []byte }

// attributeKey returns the key under which one of a record's fields is sent. The protocol requires unique keys.
func attributeKey(key []byte, fields []pair) []byte {
	taken := func(name string) bool {
		return name == uidKey || name == wire.OTLPOriginalValuesKey ||
			slices.ContainsFunc(fields, func(f pair) bool { return string(f.key) == name })
	}
	var name string
	switch conventional := conventionalNames[string(key)]; {
	case conventional != "" && !taken(conventional):
		return jsonline.UnsafeBytes(conventional)
	case string(key) == uidKey || string(key) == wire.OTLPOriginalValuesKey:
		name = "field." + string(key)
	case !slices.ContainsFunc(key, isAlphanumeric):
		name = "field_" + hex.EncodeToString(key) // Loki turns all other characters into '_', and refuses a request with such a name
	default:
		return key
	}
	for taken(name) {
		name += "_"
	}
	return []byte(name)
}

func isAlphanumeric(c byte) bool {
	if '0' <= c && c <= '9' {
		return true
	}
	lower := c | 0x20 // ASCII lower case
	return 'a' <= lower && lower <= 'z'
}

// truncateStack removes the middle of a long stack trace. Both ends matter: Go prints the cause first, Python last.
func truncateStack(stack []byte) []byte {
	if len(stack) <= maxStackLen {
		return stack
	}
	return bytes.ToValidUTF8(slices.Concat(stack[:maxStackLen/2], []byte(truncationMarker), stack[len(stack)-maxStackLen/2:]), nil)
}

// originalValues builds the text of wire.OTLPOriginalValuesKey; it is empty if the record needs none.
type originalValues []byte

func (v *originalValues) add(sentKey, key, value []byte) {
	opening := byte(',')
	if len(*v) == 0 {
		opening = '{'
	}
	b := jsonline.AppendQuoted(append(bytes.TrimSuffix(*v, []byte("}")), opening), sentKey)
	b = jsonline.AppendQuoted(append(b, ":{"...), key)
	*v = append(append(append(b, ':'), value...), "}}"...)
}

// overflowsInt64 reports whether a JSON value contains an integer that overflows int64, and so is sent as a double.
func overflowsInt64(v []byte) bool {
	for i := 0; i < len(v); {
		c := v[i]
		startsNumber := c == '-' || '0' <= c && c <= '9'
		if c != '"' && !startsNumber {
			i++
			continue
		}
		end, _ := jsonline.ScanValue(v, i, 1)
		if number := v[i:end]; c != '"' && len(number) > 18 && !bytes.ContainsAny(number, ".eE") {
			if _, err := strconv.ParseInt(string(number), 10, 64); err != nil {
				return true
			}
		}
		i = max(end, i+1)
	}
	return false
}
