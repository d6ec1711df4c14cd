package encode

import (
	"bytes"
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// badText is malformed input of many kinds that occur in logs.
var badText = []string{
	"", "plain", "a\nb", "a\r\nb\rc", "\"}\n{\"level\":\"fatal\"}", testHead + "}", string(line(7, nil)), string(testTail) + "1}",
	"\x1b[2J", "\x1b]8;;http://x\x07y\x1b]8;;\x07", "\x1b]52;c;eA==\x07", "\x1bPq\x1b\\", "\x9b2J", "\u009b2J", "\x00", "\x7f", "\ufeff",
	`\ud800`, `\udc00\ud800`, "\xed\xa0\x80", "\xc0\x80", "\xf8\x88\x80\x80\x80", strings.Repeat("\xff", 300), "\u202e", "\u2066x\u2069", "\u2028\u2029",
	"a\u200bb\u200d\u2060", "z" + strings.Repeat("\u0301", 100), "%n %s ${jndi:ldap://x}", "..", "../x", "/etc/passwd", ".", strings.Repeat("n", 300),
	"log.*", "log.>", "A", "a", `\`, `"`, `\\"`, "fields.msg", "error", "time", "k#2", "😀", "{", "[", strings.Repeat("[", 10000), `{"a":` + strings.Repeat(`{"a":`, 300),
}

// FuzzScanner compares the scanner with encoding/json. They must accept the same input, except for invalid UTF-8, deep
// nesting and duplicate keys, and read the same values from it.
func FuzzScanner(f *testing.F) {
	for _, s := range badText {
		f.Add([]byte(s))
		f.Add([]byte(`{"a":"` + s + `"}`))
		f.Add(AppendValue(nil, map[string]any{s: []any{s, 1.5e-7, nil, true}}))
	}
	f.Add(line(1, func(l *Line) { l.Int("n", 1) }))
	f.Add([]byte(` { "a" : [ 1.0e+5 , -0 , 0.5E-3 ] , "b" : { } } `))
	f.Fuzz(func(t *testing.T, b []byte) {
		i := jsonline.SkipSpace(b, 0)
		end, bad := jsonline.ScanValue(b, i, jsonline.MaxDepth)
		valid := bad == "" && jsonline.SkipSpace(b, end) == len(b)
		if std := json.Valid(b); valid != std && bad != "nested too deep" && !(std && !utf8.Valid(b)) {
			t.Fatalf("scanner says %v %q, encoding/json %v", valid, bad, std)
		}
		if raw := jsonline.AppendString(nil, string(b)); !valid && !bytes.Equal(jsonline.AppendRaw(nil, b), raw) && bad == "invalid UTF-8" {
			t.Fatal("raw kept invalid UTF-8")
		}
		if !json.Valid(jsonline.AppendRaw(nil, b)) {
			t.Fatal("raw made invalid JSON")
		}
		if jsonline.Validate(b) == nil {
			var m map[string]json.RawMessage
			testutil.Must(t, json.Unmarshal(b, &m))
			n := 0
			for k, v := range jsonline.Fields(b) {
				n++
				var key string
				if err := json.Unmarshal([]byte(`"`+string(k)+`"`), &key); err != nil || string(jsonline.Unescape(k)) != key || !bytes.Equal(m[key], v) {
					t.Fatalf("key %q is %q, value %s for %s", k, key, v, m[key])
				}
				var want any
				if json.Unmarshal(v, &want) == nil {
					if s, ok := want.(string); ok && jsonline.Text(v) != s {
						t.Fatalf("%s reads %q, not %q", v, jsonline.Text(v), s)
					}
					var got any
					if err := json.Unmarshal(jsonline.AppendRaw(nil, v), &got); err != nil && len(v) < 200 || err == nil && !reflect.DeepEqual(got, want) && len(v) < 200 {
						t.Fatalf("raw of %s: %v", v, err)
					}
				}
			}
			if n != len(m) {
				t.Fatalf("%d fields, %d keys", n, len(m))
			}
		}
		if r, err := record.Parse(b); err == nil && jsonline.Validate(b) == nil {
			for k, v := range r.Fields() {
				if got, ok := r.Get(k); !ok || !bytes.Equal(got, v) {
					t.Fatalf("field %q", k)
				}
			}
		}
		jsonline.ScanHead(b)
		jsonline.ScanTrailer(b)
	})
}

// FuzzLine checks that any input produces one valid line that parses back to the same values, and that stays valid when
// truncated.
func FuzzLine(f *testing.F) {
	for _, s := range badText {
		f.Add("etl.load", s, "k", s, 4096)
		f.Add(s, "m", s, "v", 1000)
		f.Add(s, s, "error", s, 0)
	}
	f.Fuzz(func(t *testing.T, logger, msg, key, value string, max int) {
		l := GetLine()
		defer l.Free()
		l.Start(testTime, record.Warn, logger, msg)
		l.Str(key, value)
		l.Raw(key, []byte(value))
		l.OpenGroup(key)
		l.Any(value, []string{key, value})
		l.CloseGroup()
		l.Err(errors.New(value))
		l.Stack(value)
		l.Caller(key, 1)
		b := append([]byte(nil), l.Finish(1<<30)...)
		b = wire.AppendSeqEnd(wire.AppendTrailer(b, record.Identity{App: key, Worker: value, Run: "r"}), 7)
		if err := jsonline.Validate(b[:len(b)-1]); err != nil || !json.Valid(b) {
			t.Fatalf("%v: %s", err, b)
		}
		clean := func(s string) string { return string([]rune(s)) }
		r, err := record.Parse(b)
		if err != nil || r.Logger != clean(logger) || r.Msg != clean(msg) || r.App != clean(key) || r.Worker != clean(value) || r.Seq != 7 || !r.Time.Equal(testTime) {
			t.Fatalf("%v: %+v from %s", err, r, b)
		}
		head, ok := jsonline.ScanHead(b)
		trailer, ok2 := jsonline.ScanTrailer(b)
		if !ok || !ok2 || string(head.Logger) != r.Logger || string(trailer.App) != r.App || string(trailer.Worker) != r.Worker {
			t.Fatalf("head %+v tail %+v of %s", head, trailer, b)
		}
		cut := Truncate(nil, b, max)
		if err := jsonline.Validate(bytes.TrimSuffix(cut, []byte("\n"))); err != nil {
			t.Fatalf("%v: %s", err, cut)
		}
		if limit := minBodyLen + len(b) - trailer.Start; len(cut) > max && len(cut) > limit {
			t.Fatalf("%d bytes for %d", len(cut), max)
		}
		if !bytes.HasSuffix(cut, b[trailer.Start:]) || !bytes.Equal(cut, Truncate(nil, b, max)) {
			t.Fatalf("cut to %s", cut)
		}
	})
}

// FuzzTruncate truncates lines that need not be records.
func FuzzTruncate(f *testing.F) {
	for _, s := range badText {
		f.Add([]byte(s), 10)
		f.Add([]byte(`{"a":"`+s+`","b":"`+s+`"}`), 600)
		f.Add([]byte(strings.Repeat(s+" ", 2000)), 1000)
		f.Add(AppendValue(nil, map[string]any{"a": strings.Repeat(s, 1000), strings.Repeat(s, 500): 1}), 2000)
	}
	for _, l := range hardToTruncate {
		f.Add([]byte(l), 10)
	}
	f.Fuzz(func(t *testing.T, b []byte, max int) {
		got := Truncate(nil, b, max)
		body, trailer := len(b), len("}\n")
		if s, ok := jsonline.ScanTrailer(b); ok {
			body, trailer = s.Start, len(b)-s.Start
		}
		if len(b) <= max || body <= minBodyLen {
			if !bytes.Equal(got, b) {
				t.Fatal("changed what fits")
			}
			return
		}
		if !json.Valid(got) {
			t.Fatalf("not JSON: %.300s", got)
		}
		if len(got) > max && len(got) > minBodyLen+trailer {
			t.Fatalf("%d bytes for %d", len(got), max)
		}
	})
}

// FuzzAppendValue encodes a value that encoding/json has decoded, and compares the results.
func FuzzAppendValue(f *testing.F) {
	for _, s := range badText {
		f.Add([]byte(s))
		f.Add(AppendValue(nil, map[string]any{s: []any{s, 1e21, 0.0, 1e-7, nil, true, map[string]string{s: s}}}))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, v := range []any{string(b), b, json.RawMessage(b), errors.New(string(b)), marshaler{string(b)}, json.Number(b), map[string]error{string(b): errors.New(string(b))}} {
			if got := AppendValue(nil, v); !json.Valid(got) || !utf8.Valid(got) {
				t.Fatalf("%T: %s", v, got)
			}
		}
		var v any
		if json.Unmarshal(b, &v) != nil {
			return
		}
		got := AppendValue(nil, v)
		var back any
		if err := json.Unmarshal(got, &back); err != nil || !reflect.DeepEqual(back, v) && !bytes.Contains(got, []byte("!DEPTH")) && !bytes.Contains(got, []byte("#2")) {
			t.Fatalf("%v: %s became %s", err, b, got)
		}
	})
}
