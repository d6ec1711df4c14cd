package otlpin

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"iter"
	"math"
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
)

// The messages are parsed by hand: the module with their generated types requires gRPC, which a master would have to link.

// A tag is a field's number and wire type. A known number with another type is skipped like an unknown one, as protobuf's own readers do.
type tag uint64

const (
	varint          = tag(protowire.VarintType)
	fixed64         = tag(protowire.Fixed64Type)
	lengthDelimited = tag(protowire.BytesType)
)

// The tags, by message (opentelemetry-proto: logs/v1, resource/v1, common/v1).
const (
	tagRequestResources = 1<<3 | lengthDelimited

	tagResource           = 1<<3 | lengthDelimited
	tagScopeLogs          = 2<<3 | lengthDelimited
	tagResourceAttributes = 1<<3 | lengthDelimited

	tagScope           = 1<<3 | lengthDelimited
	tagLogRecords      = 2<<3 | lengthDelimited
	tagScopeName       = 1<<3 | lengthDelimited
	tagScopeAttributes = 3<<3 | lengthDelimited

	tagRecordTime         = 1<<3 | fixed64
	tagRecordSeverity     = 2<<3 | varint
	tagRecordSeverityText = 3<<3 | lengthDelimited
	tagRecordBody         = 5<<3 | lengthDelimited
	tagRecordAttributes   = 6<<3 | lengthDelimited
	tagRecordTraceID      = 9<<3 | lengthDelimited
	tagRecordSpanID       = 10<<3 | lengthDelimited
	tagRecordObservedTime = 11<<3 | fixed64
	tagRecordEventName    = 12<<3 | lengthDelimited

	tagPairKey   = 1<<3 | lengthDelimited
	tagPairValue = 2<<3 | lengthDelimited

	tagValueString = 1<<3 | lengthDelimited
	tagValueBool   = 2<<3 | varint
	tagValueInt    = 3<<3 | varint
	tagValueDouble = 4<<3 | fixed64
	tagValueArray  = 5<<3 | lengthDelimited
	tagValueObject = 6<<3 | lengthDelimited
	tagValueBytes  = 7<<3 | lengthDelimited

	tagListValues = 1<<3 | lengthDelimited // in both ArrayValue and KeyValueList

	// tagFault is our own extension, valid in any message. It describes a value that fromJSON could not convert.
	tagFault = tag(protowire.MaxValidNumber)<<3 | lengthDelimited
)

const (
	maxDepth      = 100    // of a value
	maxAttributes = 10_000 // of a record, a scope or a resource
	maxFaultLen   = 256    // bytes
)

const msgTooDeep = "a value is nested more than 100 deep"

// A field is one field of a message, or the field that is set in an AnyValue. The zero field is null.
type field struct {
	tag    tag
	scalar uint64
	bytes  []byte
}

// A pair is a KeyValue.
type pair struct {
	key   string
	value field
}

// A protoReader parses protobuf messages. It reads as much as it can of a malformed record, and records the fault.
type protoReader struct {
	fault      string // the first fault in the record, or in its resource or scope
	framingErr error  // set if the request cannot be split into records

	maxValueLen  int // see setValueLimit
	clippedBytes int // bytes removed from the record because of maxValueLen
}

func (r *protoReader) recordFault(fault string) { r.fault = cmp.Or(r.fault, fault) }

// fields yields a message's fields up to the first that is malformed.
func (r *protoReader) fields(message []byte) iter.Seq[field] {
	return func(yield func(field) bool) {
		for len(message) > 0 {
			f, n := nextField(message)
			if n < 0 {
				r.recordFault("malformed protobuf")
				return
			}
			message = message[n:]
			if f.tag == tagFault {
				r.recordFault(string(f.bytes[:min(len(f.bytes), maxFaultLen)]))
			} else if !yield(f) {
				return
			}
		}
	}
}

// submessages yields the resources, scopes or records of a message. A malformed field at this level hides an unknown number of
// records, so it sets framingErr.
func (r *protoReader) submessages(message []byte, want tag) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for len(message) > 0 && r.framingErr == nil {
			f, n := nextField(message)
			if n < 0 {
				r.framingErr = fmt.Errorf("not protobuf: %w", protowire.ParseError(n))
				return
			}
			message = message[n:]
			if f.tag == want && !yield(f.bytes) {
				return
			}
		}
	}
}

// nextField parses the first field of b. The length is negative on error.
func nextField(b []byte) (f field, length int) {
	number, kind, head := protowire.ConsumeTag(b)
	if head < 0 {
		return f, head
	}
	f.tag = tag(protowire.EncodeTag(number, kind))
	switch kind {
	case protowire.VarintType:
		f.scalar, length = protowire.ConsumeVarint(b[head:])
	case protowire.Fixed64Type:
		f.scalar, length = protowire.ConsumeFixed64(b[head:])
	case protowire.BytesType:
		f.bytes, length = protowire.ConsumeBytes(b[head:])
	default:
		length = protowire.ConsumeFieldValue(number, kind, b[head:])
	}
	if length < 0 {
		return f, length
	}
	return f, head + length
}

// parseAnyValue reads an AnyValue.
func (r *protoReader) parseAnyValue(message []byte) (v field) {
	for f := range r.fields(message) {
		switch f.tag {
		case tagValueString, tagValueBool, tagValueInt, tagValueDouble, tagValueArray, tagValueObject, tagValueBytes:
			v = f
		}
	}
	return v
}

func (r *protoReader) parsePair(message []byte) (p pair) {
	for f := range r.fields(message) {
		switch f.tag {
		case tagPairKey:
			p.key = string(f.bytes)
		case tagPairValue:
			p.value = r.parseAnyValue(f.bytes)
		}
	}
	return p
}

// appendPairs appends the message's KeyValues that have the given tag.
func (r *protoReader) appendPairs(dst []pair, message []byte, want tag) []pair {
	for f := range r.fields(message) {
		if f.tag == want {
			dst = r.appendPair(dst, f.bytes)
		}
	}
	return dst
}

func (r *protoReader) appendPair(dst []pair, message []byte) []pair {
	if len(dst) >= maxAttributes {
		r.recordFault("more than 10,000 attributes")
		return dst
	}
	return append(dst, r.parsePair(message))
}

// appendJSON appends a value. Bytes become base64.
func (r *protoReader) appendJSON(dst []byte, v field, depth int) []byte {
	switch v.tag {
	case tagValueString:
		return jsonline.AppendQuoted(dst, clip(r, v.bytes))
	case tagValueBool:
		return strconv.AppendBool(dst, v.scalar != 0)
	case tagValueInt:
		return strconv.AppendInt(dst, int64(v.scalar), 10)
	case tagValueDouble:
		return encode.AppendValue(dst, math.Float64frombits(v.scalar))
	case tagValueBytes:
		return append(base64.StdEncoding.AppendEncode(append(dst, '"'), clip(r, v.bytes)), '"')
	case tagValueArray, tagValueObject:
		return r.appendList(dst, v, depth+1)
	}
	return append(dst, "null"...)
}

func (r *protoReader) appendList(dst []byte, list field, depth int) []byte {
	if depth > maxDepth {
		r.recordFault(msgTooDeep)
		return append(dst, `"…"`...)
	}
	brackets := "[]"
	if list.tag == tagValueObject {
		brackets = "{}"
	}
	dst = append(dst, brackets[0])
	first := len(dst)
	for f := range r.fields(list.bytes) {
		if f.tag != tagListValues {
			continue
		}
		if len(dst) > r.maxValueLen {
			r.clippedBytes += len(f.bytes) + 1
			continue
		}
		if len(dst) > first {
			dst = append(dst, ',')
		}
		if list.tag == tagValueArray {
			dst = r.appendJSON(dst, r.parseAnyValue(f.bytes), depth)
			continue
		}
		p := r.parsePair(f.bytes)
		dst = r.appendJSON(append(jsonline.AppendString(dst, clip(r, p.key)), ':'), p.value, depth)
	}
	return append(dst, brackets[1])
}
