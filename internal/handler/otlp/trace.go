package otlp

import (
	"bytes"
	"encoding/hex"

	"google.golang.org/protobuf/encoding/protowire"
)

// The lengths of IDs, in bytes.
const (
	traceIDLen = 16
	spanIDLen  = 8
)

// putID appends a trace or span ID. A value that is not a valid ID is sent as an ordinary attribute.
func (r *request) putID(field protowire.Number, size int, key, value []byte) {
	if id, ok := decodeID(value, size); ok {
		r.putBytes(field, id[:size])
		return
	}
	r.putKeyValue(tagRecordAttribute, key, value)
}

// putPythonIDs appends the IDs that OpenTelemetry's logging instrumentation for Python sets on a record, unless the
// program has set its own. Outside a span their value is "0".
func (r *request) putPythonIDs() {
	trace := r.fieldValue("otelTraceID")
	id, ok := decodeID(trace, traceIDLen)
	if !ok {
		return
	}
	switch own := r.fieldValue("trace_id"); {
	case own == nil:
		r.putBytes(tagRecordTraceID, id[:])
	case !bytes.Equal(own, trace): // the span belongs to another trace
		return
	}
	id, ok = decodeID(r.fieldValue("otelSpanID"), spanIDLen)
	if ok && r.fieldValue("span_id") == nil {
		r.putBytes(tagRecordSpanID, id[:spanIDLen])
	}
}

// decodeID decodes a JSON string of hexadecimal digits into the first size bytes of id.
func decodeID(value []byte, size int) (id [traceIDLen]byte, ok bool) {
	if len(value) != 2*size+2 || value[0] != '"' {
		return id, false
	}
	_, err := hex.Decode(id[:], value[1:len(value)-1])
	return id, err == nil
}

// fieldValue returns the JSON value of a field of the open record, or nil.
func (r *request) fieldValue(key string) []byte {
	for _, f := range r.fields {
		if string(f.key) == key {
			return f.value
		}
	}
	return nil
}
