package publisher

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"math"
	"slices"

	"github.com/logbraid/logbraid/internal/format/encode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
)

// A replacer is Config.ReplaceAttr at work. It takes an encoded record apart and builds it anew: so it
// is the same for every front end, and sees what is inside a struct.
type replacer func(groups []string, a slog.Attr) slog.Attr

// record returns a line with what becomes of l, and frees l.
func (f replacer) record(l *encode.Line) *encode.Line {
	defer l.Free()
	out := encode.GetLine()
	r, err := record.Parse(append(l.Finish(math.MaxInt), '}'))
	if err != nil { // cannot be; but a record that f has not seen must not get out
		out.Start(r.Time, l.Level(), wire.OwnLogger, "record withheld: it cannot be read for ReplaceAttr")
		return out
	}
	out.Start(r.Time, r.Level, r.Logger, f(nil, slog.String("msg", r.Msg)).Value.String())
	for k, value := range jsonline.Fields(r.Line) {
		switch key := string(jsonline.Unescape(k)); key {
		case "time", "level", "logger", "msg":
		case "caller":
			out.Caller(r.Caller, 0)
		default:
			if a, ok := f.attr(nil, key, value); ok {
				out.Attr(a.Key, &a.Value)
			}
		}
	}
	return out
}

// attr returns what becomes of a key with its JSON, and whether it stays.
func (f replacer) attr(groups []string, key string, value []byte) (slog.Attr, bool) {
	switch value[0] {
	case '{':
		return slog.Any(key, json.RawMessage(f.object(append(slices.Clip(groups), key), value))), true
	case '[':
		return slog.Any(key, json.RawMessage(f.list(groups, key, value))), true
	}
	a := f(groups, slog.Attr{Key: key, Value: scalar(value)})
	a.Value = a.Value.Resolve()
	return a, !a.Equal(slog.Attr{})
}

func (f replacer) object(groups []string, value []byte) []byte {
	out := []byte{'{'}
	for k, v := range jsonline.Fields(value) {
		if a, ok := f.attr(groups, string(jsonline.Unescape(k)), v); ok {
			out = append(jsonline.AppendString(out, a.Key), ':')
			out = append(encode.AppendValue(out, a.Value.Any()), ',')
		}
	}
	return append(bytes.TrimSuffix(out, []byte{','}), '}')
}

// list has f see each element under the list's key.
func (f replacer) list(groups []string, key string, value []byte) []byte {
	var elements []json.RawMessage
	_ = json.Unmarshal(value, &elements) // it is valid: see record
	out := []byte{'['}
	for _, v := range elements {
		if a, ok := f.attr(groups, key, v); ok {
			out = append(encode.AppendValue(out, a.Value.Any()), ',')
		}
	}
	return append(bytes.TrimSuffix(out, []byte{','}), ']')
}

// scalar is the value of JSON that is neither an object nor a list.
func scalar(text []byte) slog.Value {
	var v any
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	_ = d.Decode(&v)
	if n, ok := v.(json.Number); ok {
		if i, err := n.Int64(); err == nil {
			return slog.Int64Value(i)
		}
		// Otherwise it stays as it is written.
	}
	return slog.AnyValue(v)
}
