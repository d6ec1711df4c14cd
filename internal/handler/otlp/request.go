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

	app, worker, logger       string
	resourceStart, scopeStart int // offsets of the open resource and scope in buf; 0 if none is open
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
	trailer, hasTrailer := jsonline.ScanTrailer(line)
	if !ok || !hasTrailer {
		return // not a logbraid record
	}
	if r.resourceStart == 0 || string(trailer.App) != r.app || string(trailer.Worker) != r.worker {
		r.finish()
		r.app, r.worker = string(trailer.App), string(trailer.Worker)
		r.resourceStart = r.beginMessage(requestResource)
		at := r.beginMessage(resourceResource)
		r.putStringAttr(1, "service.name", trailer.App)
		r.putStringAttr(1, "service.instance.id", trailer.Worker)
		r.endMessage(at)
	}
	if r.scopeStart == 0 || string(head.Logger) != r.logger {
		r.finishScope()
		r.logger = string(head.Logger)
		r.scopeStart = r.beginMessage(resourceScope)
		at := r.beginMessage(scopeScope)
		r.putBytes(1, head.Logger)
		r.endMessage(at)
	}
	at := r.beginMessage(scopeRecord)
	var t time.Time
	_ = t.UnmarshalText(head.Time)
	r.exact = r.exact[:0]
	if year := t.Year(); t.Unix() > 0 && year < 2262 {
		r.putFixed64(recordTime, uint64(t.UnixNano()))
	} else { // out of range; receivers fall back to the observed time
		r.exact.add(nil, []byte("time"), jsonline.AppendQuoted(nil, head.Time))
	}
	r.putFixed64(recordObserved, r.now)
	r.putVarint(recordSeverity, severities[head.Level])
	r.putBytes(recordSeverityText, jsonline.Bytes(jsonline.LevelNames[head.Level]))
	fields := len(r.buf)
	if guard.Run(func() { r.addFields(line) }) != nil {
		r.buf = r.buf[:fields]
		r.putValue(recordBody, jsonline.AppendString(nil, string(line)))
	}
	uid := append(append([]byte(nil), trailer.Run...), '-')
	r.putStringAttr(recordAttribute, uidKey, strconv.AppendUint(uid, trailer.Seq, 10))
	r.endMessage(at)
}

// addFields appends the body and the attributes of the open record.
func (r *request) addFields(line []byte) {
	r.fields = r.fields[:0]
	for key, value := range jsonline.Fields(line) {
		switch string(key) {
		case "time", "level", "logger", "app", "worker", "run", "seq":
		case "msg":
			r.putValue(recordBody, value)
		default:
			r.fields = append(r.fields, pair{jsonline.Unescape(key), value})
		}
	}
	for _, f := range r.fields {
		key := attributeKey(f.key, r.fields)
		if string(key) != string(f.key) && string(key) != conventionalNames[string(f.key)] || overflowsInt64(f.value) {
			r.exact.add(key, f.key, f.value)
		}
		switch {
		case string(key) == "trace_id":
			r.putID(recordTraceID, 16, key, f.value)
		case string(key) == "span_id":
			r.putID(recordSpanID, 8, key, f.value)
		case string(f.key) == "stack" && len(f.value) > maxStackLen:
			r.putStringAttr(recordAttribute, string(key), truncateStack([]byte(jsonline.Text(f.value))))
		default:
			r.putKeyValue(recordAttribute, key, f.value)
		}
	}
	if cause := errFieldOf(r.fields); cause != nil {
		r.putKeyValue(recordAttribute, []byte(conventionalNames["error"]), cause)
	}
	if kind := errorTypeOf(r.fields); kind != nil {
		r.putKeyValue(recordAttribute, []byte("exception.type"), kind)
	}
	if n := len(r.exact); n > 0 && n <= maxExactLen {
		r.putStringAttr(recordAttribute, wire.OTLPExactKey, r.exact)
	}
}

// errFieldOf returns the string field "err", which logr and many slog users use for the error. It returns nil if the record
// also has an "error" or "exception.message" field.
func errFieldOf(fields []pair) (cause []byte) {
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
	if r.resourceStart > 0 {
		r.endMessage(r.resourceStart)
		r.resourceStart = 0
	}
}

func (r *request) finishScope() {
	if r.scopeStart > 0 {
		r.endMessage(r.scopeStart)
		r.scopeStart = 0
	}
}

// beginMessage begins a nested message. Its length prefix is not known yet, so close shifts the message and inserts it.
func (r *request) beginMessage(field protowire.Number) (at int) {
	r.buf = protowire.AppendTag(r.buf, field, protowire.BytesType)
	return len(r.buf)
}

func (r *request) endMessage(at int) {
	length := uint64(len(r.buf) - at)
	r.buf = protowire.AppendVarint(r.buf, length) // grow the buffer by the size of the prefix
	copy(r.buf[at+protowire.SizeVarint(length):], r.buf[at:])
	protowire.AppendVarint(r.buf[:at], length)
}

func (r *request) putBytes(field protowire.Number, b []byte) {
	r.buf = protowire.AppendBytes(protowire.AppendTag(r.buf, field, protowire.BytesType), b)
}

func (r *request) putVarint(field protowire.Number, n uint64) {
	r.buf = protowire.AppendVarint(protowire.AppendTag(r.buf, field, protowire.VarintType), n)
}

func (r *request) putFixed64(field protowire.Number, n uint64) {
	r.buf = protowire.AppendFixed64(protowire.AppendTag(r.buf, field, protowire.Fixed64Type), n)
}

// putID appends a trace or span id. A value that is not a valid id is sent as an ordinary attribute.
func (r *request) putID(field protowire.Number, size int, key, value []byte) {
	var id [16]byte
	if len(value) == 2*size+2 && value[0] == '"' {
		if _, err := hex.Decode(id[:], value[1:len(value)-1]); err == nil {
			r.putBytes(field, id[:size])
			return
		}
	}
	r.putKeyValue(recordAttribute, key, value)
}

func (r *request) putStringAttr(field protowire.Number, key string, text []byte) {
	at := r.beginMessage(field)
	r.putBytes(keyValueKey, jsonline.Bytes(key))
	value := r.beginMessage(keyValueValue)
	r.putBytes(valueString, text)
	r.endMessage(value)
	r.endMessage(at)
}

// putKeyValue appends a key and its JSON value.
func (r *request) putKeyValue(field protowire.Number, key, value []byte) {
	at := r.beginMessage(field)
	r.putBytes(keyValueKey, key)
	r.putValue(keyValueValue, value)
	r.endMessage(at)
}

// putValue appends an AnyValue.
func (r *request) putValue(field protowire.Number, v []byte) {
	at := r.beginMessage(field)
	switch v[0] {
	case '"':
		r.putBytes(valueString, jsonline.Unescape(v[1:len(v)-1]))
	case 't':
		r.putVarint(valueBool, 1)
	case 'f':
		r.putVarint(valueBool, 0)
	case 'n': // null is an empty AnyValue
	case '{':
		object := r.beginMessage(valueObject)
		for key, value := range jsonline.Fields(v) {
			r.putKeyValue(1, jsonline.Unescape(key), value)
		}
		r.endMessage(object)
	case '[':
		array := r.beginMessage(valueArray)
		for i := jsonline.SkipSpace(v, 1); v[i] != ']'; {
			end, _ := jsonline.ScanValue(v, i, jsonline.MaxDepth)
			r.putValue(1, v[i:end])
			i = jsonline.SkipSpace(v, end)
			if v[i] == ',' {
				i = jsonline.SkipSpace(v, i+1)
			}
		}
		r.endMessage(array)
	default:
		if n, err := strconv.ParseInt(string(v), 10, 64); err == nil {
			r.putVarint(valueInt, uint64(n))
		} else {
			f, _ := strconv.ParseFloat(string(v), 64)
			r.putFixed64(valueDouble, math.Float64bits(f))
		}
	}
	r.endMessage(at)
}
