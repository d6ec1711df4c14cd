package otlp

import (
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
	buf       []byte
	fields    []pair         // of the record that is being added
	exact     originalValues // likewise
	startedAt uint64         // when the request was begun
	toLoki    bool           // see lokiOffset

	app, worker, logger       string
	resourceStart, scopeStart int // offsets of the open resource and scope in buf; 0 if none is open
}

// Protobuf field numbers, grouped by message.
const (
	tagResourceLogs = 1

	tagResource  = 1 // whose only field is attributes, 1
	tagScopeLogs = 2

	tagScope      = 1 // whose first field is its name, 1
	tagLogRecords = 2

	tagRecordTime         = 1
	tagRecordSeverity     = 2
	tagRecordSeverityText = 3
	tagRecordBody         = 5
	tagRecordAttribute    = 6
	tagRecordTraceID      = 9
	tagRecordSpanID       = 10
	tagRecordObserved     = 11

	tagKey   = 1
	tagValue = 2

	tagValueString = 1
	tagValueBool   = 2
	tagValueInt    = 3
	tagValueDouble = 4
	tagValueArray  = 5 // whose only field is values, 1
	tagValueObject = 6 // likewise
)

// severities maps levels to the severity numbers of the OpenTelemetry data model.
var severities = [len(jsonline.LevelNames)]uint64{0, 1, 5, 9, 13, 17, 21, 22}

func (r *request) reset() {
	*r = request{buf: r.buf[:0], toLoki: r.toLoki, startedAt: uint64(time.Now().UnixNano())}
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
		r.resourceStart = r.beginMessage(tagResourceLogs)
		at := r.beginMessage(tagResource)
		r.putStringAttr(1, "service.name", trailer.App)
		r.putStringAttr(1, "service.instance.id", trailer.Worker)
		r.endMessage(at)
	}
	if r.scopeStart == 0 || string(head.Logger) != r.logger {
		r.finishScope()
		r.logger = string(head.Logger)
		r.scopeStart = r.beginMessage(tagScopeLogs)
		at := r.beginMessage(tagScope)
		r.putBytes(1, head.Logger)
		r.endMessage(at)
	}
	at := r.beginMessage(tagLogRecords)
	var t time.Time
	_ = t.UnmarshalText(head.Time)
	r.exact = r.exact[:0]
	if year := t.Year(); t.Unix() > 0 && year < 2262 {
		var offset uint64
		if r.toLoki {
			offset = lokiOffset(trailer.Run, trailer.Seq)
		}
		r.putFixed64(tagRecordTime, uint64(t.UnixNano())+offset)
		r.putFixed64(tagRecordObserved, uint64(t.UnixNano())) // Loki drops a resent record only if this is equal too
	} else { // out of range; receivers fall back to the observed time
		r.exact.add(nil, []byte("time"), jsonline.AppendQuoted(nil, head.Time))
		r.putFixed64(tagRecordObserved, r.startedAt)
	}
	r.putVarint(tagRecordSeverity, severities[head.Level])
	r.putBytes(tagRecordSeverityText, jsonline.UnsafeBytes(jsonline.LevelNames[head.Level]))
	fields := len(r.buf)
	if guard.Run(func() { r.addFields(line) }) != nil {
		r.buf = r.buf[:fields]
		r.putValue(tagRecordBody, jsonline.AppendString(nil, string(line)))
	}
	uid := append(append([]byte(nil), trailer.Run...), '-')
	r.putStringAttr(tagRecordAttribute, uidKey, strconv.AppendUint(uid, trailer.Seq, 10))
	r.endMessage(at)
}

// addFields appends the body and the attributes of the open record.
func (r *request) addFields(line []byte) {
	r.fields = r.fields[:0]
	for key, value := range jsonline.Fields(line) {
		switch string(key) {
		case "time", "level", "logger", "app", "worker", "run", "seq":
		case "msg":
			r.putValue(tagRecordBody, value)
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
			r.putID(tagRecordTraceID, traceIDLen, key, f.value)
		case string(key) == "span_id":
			r.putID(tagRecordSpanID, spanIDLen, key, f.value)
		case string(f.key) == "stack" && len(f.value) > maxStackLen:
			r.putStringAttr(tagRecordAttribute, string(key), truncateStack([]byte(jsonline.Text(f.value))))
		default:
			r.putKeyValue(tagRecordAttribute, key, f.value)
		}
	}
	r.putPythonIDs()
	if cause := errFieldOf(r.fields); cause != nil {
		r.putKeyValue(tagRecordAttribute, []byte(conventionalNames["error"]), cause)
	}
	if kind := errorTypeOf(r.fields); kind != nil {
		r.putKeyValue(tagRecordAttribute, []byte("exception.type"), kind)
	}
	if n := len(r.exact); n > 0 && n <= maxExactLen {
		r.putStringAttr(tagRecordAttribute, wire.OTLPOriginalValuesKey, r.exact)
	}
}

// errFieldOf returns the string field "err", which logr and many slog users use for the error. It returns nil if the record
// also has an "error" or "exception.message" field, or if the string is "<nil>".
func errFieldOf(fields []pair) (cause []byte) {
	for _, f := range fields {
		switch key := string(f.key); {
		case key == "error", key == conventionalNames["error"]:
			return nil
		case key == "err" && f.value[0] == '"' && jsonline.Text(f.value) != "<nil>":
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

// beginMessage begins a nested message. Its length prefix is not known yet, so endMessage shifts the message and inserts it.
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

func (r *request) putStringAttr(field protowire.Number, key string, text []byte) {
	at := r.beginMessage(field)
	r.putBytes(tagKey, jsonline.UnsafeBytes(key))
	value := r.beginMessage(tagValue)
	r.putBytes(tagValueString, text)
	r.endMessage(value)
	r.endMessage(at)
}

// putKeyValue appends a key and its JSON value.
func (r *request) putKeyValue(field protowire.Number, key, value []byte) {
	at := r.beginMessage(field)
	r.putBytes(tagKey, key)
	r.putValue(tagValue, value)
	r.endMessage(at)
}

// putValue appends an AnyValue.
func (r *request) putValue(field protowire.Number, v []byte) {
	at := r.beginMessage(field)
	switch v[0] {
	case '"':
		r.putBytes(tagValueString, jsonline.Unescape(v[1:len(v)-1]))
	case 't':
		r.putVarint(tagValueBool, 1)
	case 'f':
		r.putVarint(tagValueBool, 0)
	case 'n': // null is an empty AnyValue
	case '{':
		object := r.beginMessage(tagValueObject)
		for key, value := range jsonline.Fields(v) {
			r.putKeyValue(1, jsonline.Unescape(key), value)
		}
		r.endMessage(object)
	case '[':
		array := r.beginMessage(tagValueArray)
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
			r.putVarint(tagValueInt, uint64(n))
		} else {
			f, _ := strconv.ParseFloat(string(v), 64)
			r.putFixed64(tagValueDouble, math.Float64bits(f))
		}
	}
	r.endMessage(at)
}
