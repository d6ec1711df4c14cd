package parse

import (
	"encoding/json"
	"strings"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
)

// nonFinite maps the words that Python's json module writes for non-finite numbers to the strings that package encode uses.
var nonFinite = [...]struct{ word, quoted string }{{"NaN", `"NaN"`}, {"-Infinity", `"-Inf"`}, {"Infinity", `"+Inf"`}}

// quoteNonFinite replaces those words outside strings, and reports whether there was one.
func quoteNonFinite(raw []byte) (out []byte, found bool) {
	out = make([]byte, 0, len(raw)+8)
	inString := false
	for len(raw) > 0 {
		n, text := 1, raw[:1]
		switch {
		case inString && raw[0] == '\\' && len(raw) > 1:
			n, text = 2, raw[:2]
		case raw[0] == '"':
			inString = !inString
		case !inString:
			for _, f := range nonFinite {
				if hasPrefix(raw, f.word) {
					n, text, found = len(f.word), []byte(f.quoted), true
				}
			}
		}
		out, raw = append(out, text...), raw[n:]
	}
	return out, found
}

// loguruLine is what Loguru writes with serialize=True.
type loguruLine struct {
	Text   string
	Record struct {
		Message, Name, Function string
		Line                    int
		Level                   struct{ No *int }
		Time                    struct{ Timestamp json.Number }
		File                    struct{ Path string }
		Process, Thread         struct{ Name string }
		Exception               struct{ Type, Value string }
		Extra                   json.RawMessage
	}
}

// parseLoguru starts dst from a loguruLine. It returns false for any other line.
func parseLoguru(dst *encode.Line, raw []byte, d Defaults) bool {
	if !hasPrefix(raw, `{"text":`) {
		return false
	}
	var line loguruLine
	r := &line.Record
	if json.Unmarshal(raw, &line) != nil || r.Level.No == nil {
		return false
	}
	h := head{logger: []byte(r.Name), level: record.Trace + record.Level(min(max(*r.Level.No, 0), 50)/10)}
	if at, ok := parseEpoch(r.Time.Timestamp.String()); ok {
		h.time = at
	}
	d.start(dst, h, []byte(r.Message))
	if r.Exception.Type != "" {
		dst.Str("error", r.Exception.Type+": "+r.Exception.Value)
		if i := strings.Index(line.Text, tracebackHeader); i >= 0 {
			dst.Stack(strings.TrimRight(line.Text[strings.LastIndexByte(line.Text[:i], '\n')+1:], "\n"))
		}
	}
	jsonline.ScanObject(r.Extra, func(key, value []byte) { dst.Raw(string(jsonline.Unescape(key)), value) })
	dst.Str("function", r.Function)
	dst.Str("process", r.Process.Name)
	dst.Str("thread", r.Thread.Name)
	dst.Caller(r.File.Path, r.Line)
	return true
}
