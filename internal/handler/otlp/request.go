package otlp

import (
	"encoding/hex"
	"math"
	"strconv"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/logbraid/logbraid/internal/base/guard"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// A request is an ExportLogsServiceRequest (opentelemetry-proto: collector/logs/v1, logs/v1, common/v1), encoded one record
// at a time. Consecutive records of one worker share a resource, and those of one logger share a scope.
//
// The encoding is hand-written, because the module with the generated messages depends on gRPC.
type request struct {
	buf    []byte
	fields []pair      // of the record that is being added
	exact  exactFields // likewise
	now    uint64      // when the request was begun

	app, worker, logger string
	resource, scope     int // offsets of the open resource and scope in b; 0 if none is open
}

// Protobuf field numbers, grouped by message.
const (
	requestResource = 1

	resourceResource = 1 // whose only field is attributes, 1
	resourceScope    = 2

	scopeScope  = 1 // whose first field is its name, 1
	scopeRecord = 2

	recordTime         = 1
	recordSeverity     = 2
	recordSeverityText = 3
	recordBody         = 5
	recordAttribute    = 6
	recordTraceID      = 9
	recordSpanID       = 10
	recordObserved     = 11

	keyValueKey   = 1
	keyValueValue = 2

	valueString = 1
	valueBool   = 2
	valueInt    = 3
	valueDouble = 4
	valueArray  = 5 // whose only field is values, 1
	valueObject = 6 // likewise
)

// severities maps levels to the severity numbers of the OpenTelemetry data model.
var severities = [len(jsonline.LevelNames)]uint64{0, 1, 5, 9, 13, 17, 21, 22}

func (r *request) reset() {
	*r = request{buf: r.buf[:0], now: uint64(time.Now().UnixNano())}
}

// add appends a record, given as a line of the log.
func (r *request) add(line []byte) {
	head, ok := jsonline.ScanHead(line)
	tail, hasTail := jsonline.ScanTrailer(line)
	if !ok || !hasTail {
		return // not a logbraid record
	}
	if r.resource == 0 || string(tail.App) != r.app || string(tail.Worker) != r.worker {
		r.finish()
		r.app, r.worker = string(tail.App), string(tail.Worker)
		r.resource = r.open(requestResource)
		at := r.open(resourceResource)
		r.attribute(1, "service.name", tail.App)
		r.attribute(1, "service.instance.id", tail.Worker)
		r.close(at)
	}
	if r.scope == 0 || string(head.Logger) != r.logger {
		r.finishScope()
		r.logger = string(head.Logger)
		r.scope = r.open(resourceScope)
		at := r.open(scopeScope)
		r.bytes(1, head.Logger)
		r.close(at)
	}
	at := r.open(scopeRecord)
	var t time.Time
	_ = t.UnmarshalText(head.Time)
	r.exact = r.exact[:0]
	if year := t.Year(); t.Unix() > 0 && year < 2262 {
		r.fixed(recordTime, uint64(t.UnixNano()))
	} else { // out of range; receivers fall back to the observed time
		r.exact.add(nil, []byte("time"), jsonline.AppendQuoted(nil, head.Time))
	}
	r.fixed(recordObserved, r.now)
	r.varint(recordSeverity, severities[head.Level])
	r.bytes(recordSeverityText, jsonline.Bytes(jsonline.LevelNames[head.Level]))
	fields := len(r.buf)
	if guard.Run(func() { r.addFields(line) }) != nil {
		r.buf = r.buf[:fields]
		r.value(recordBody, jsonline.AppendString(nil, string(line)))
	}
	uid := append(append([]byte(nil), tail.Run...), '-')
	r.attribute(recordAttribute, uidKey, strconv.AppendUint(uid, tail.Seq, 10))
	r.close(at)
}

// addFields appends the body and the attributes of the open record.
func (r *request) addFields(line []byte) {
	r.fields = r.fields[:0]
	for key, value := range jsonline.Fields(line) {
		switch string(key) {
		case "time", "level", "logger", "app", "worker", "run", "seq":
		case "msg":
			r.value(recordBody, value)
		default:
			r.fields = append(r.fields, pair{jsonline.Unescape(key), value})
		}
	}
	for _, f := range r.fields {
		key := attributeKey(f.key, r.fields)
		if string(key) != string(f.key) && string(key) != conventionalNames[string(f.key)] || roundsInteger(f.value) {
			r.exact.add(key, f.key, f.value)
		}
		switch {
		case string(key) == "trace_id":
			r.id(recordTraceID, 16, key, f.value)
		case string(key) == "span_id":
			r.id(recordSpanID, 8, key, f.value)
		case string(f.key) == "stack" && len(f.value) > maxStack:
			r.attribute(recordAttribute, string(key), truncateStack([]byte(jsonline.Text(f.value))))
		default:
			r.field(recordAttribute, key, f.value)
		}
	}
	if cause := causeOf(r.fields); cause != nil {
		r.field(recordAttribute, []byte(conventionalNames["error"]), cause)
	}
	if kind := errorTypeOf(r.fields); kind != nil {
		r.field(recordAttribute, []byte("exception.type"), kind)
	}
	if n := len(r.exact); n > 0 && n <= maxExact {
		r.attribute(recordAttribute, wire.OTLPExactKey, r.exact)
	}
}

// causeOf returns the string field "err", which logr and many slog users use for the error. It returns nil if the record
// also has an "error" or "exception.message" field.
func causeOf(fields []pair) (cause []byte) {
	for _, f := range fields {
		switch key := string(f.key); {
		case key == "error", key == conventionalNames["error"]:
			return nil
		case key == "err" && f.value[0] == '"':
			cause = f.value
		}
	}
	return cause
}

// errorTypeOf returns the field error_type, which is also sent as exception.type. It returns nil if the record already has that
// key.
func errorTypeOf(fields []pair) (kind []byte) {
	for _, f := range fields {
		switch string(f.key) {
		case "exception.type":
			return nil
		case "error_type":
			kind = f.value
		}
	}
	return kind
}

// finish closes the open resource. More records may be added afterwards.
func (r *request) finish() {
	r.finishScope()
	if r.resource > 0 {
		r.close(r.resource)
		r.resource = 0
	}
}

func (r *request) finishScope() {
	if r.scope > 0 {
		r.close(r.scope)
		r.scope = 0
	}
}

// open begins a nested message. Its length prefix is not known yet, so close shifts the message and inserts it.
func (r *request) open(field protowire.Number) (at int) {
	r.buf = protowire.AppendTag(r.buf, field, protowire.BytesType)
	return len(r.buf)
}

func (r *request) close(at int) {
	length := uint64(len(r.buf) - at)
	r.buf = protowire.AppendVarint(r.buf, length) // grow the buffer by the size of the prefix
	copy(r.buf[at+protowire.SizeVarint(length):], r.buf[at:])
	protowire.AppendVarint(r.buf[:at], length)
}

func (r *request) bytes(field protowire.Number, b []byte) {
	r.buf = protowire.AppendBytes(protowire.AppendTag(r.buf, field, protowire.BytesType), b)
}

func (r *request) varint(field protowire.Number, n uint64) {
	r.buf = protowire.AppendVarint(protowire.AppendTag(r.buf, field, protowire.VarintType), n)
}

func (r *request) fixed(field protowire.Number, n uint64) {
	r.buf = protowire.AppendFixed64(protowire.AppendTag(r.buf, field, protowire.Fixed64Type), n)
}

// id appends a trace or span id. A value that is not a valid id is sent as an ordinary attribute.
func (r *request) id(field protowire.Number, size int, key, value []byte) {
	var id [16]byte
	if len(value) == 2*size+2 && value[0] == '"' {
		if _, err := hex.Decode(id[:], value[1:len(value)-1]); err == nil {
			r.bytes(field, id[:size])
			return
		}
	}
	r.field(recordAttribute, key, value)
}

func (r *request) attribute(field protowire.Number, key string, text []byte) {
	at := r.open(field)
	r.bytes(keyValueKey, jsonline.Bytes(key))
	value := r.open(keyValueValue)
	r.bytes(valueString, text)
	r.close(value)
	r.close(at)
}

// field appends a key and its JSON value.
func (r *request) field(field protowire.Number, key, value []byte) {
	at := r.open(field)
	r.bytes(keyValueKey, key)
	r.value(keyValueValue, value)
	r.close(at)
}

// value appends an AnyValue.
func (r *request) value(field protowire.Number, v []byte) {
	at := r.open(field)
	switch v[0] {
	case '"':
		r.bytes(valueString, jsonline.Unescape(v[1:len(v)-1]))
	case 't':
		r.varint(valueBool, 1)
	case 'f':
		r.varint(valueBool, 0)
	case 'n': // null is an empty AnyValue
	case '{':
		object := r.open(valueObject)
		for key, value := range jsonline.Fields(v) {
			r.field(1, jsonline.Unescape(key), value)
		}
		r.close(object)
	case '[':
		array := r.open(valueArray)
		for i := jsonline.SkipSpace(v, 1); v[i] != ']'; {
			end, _ := jsonline.ScanValue(v, i, jsonline.MaxDepth)
			r.value(1, v[i:end])
			i = jsonline.SkipSpace(v, end)
			if v[i] == ',' {
				i = jsonline.SkipSpace(v, i+1)
			}
		}
		r.close(array)
	default:
		if n, err := strconv.ParseInt(string(v), 10, 64); err == nil {
			r.varint(valueInt, uint64(n))
		} else {
			f, _ := strconv.ParseFloat(string(v), 64)
			r.fixed(valueDouble, math.Float64bits(f))
		}
	}
	r.close(at)
}
