package record_test

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
)

const sample = `{"time":"2026-11-21T10:00:00.123456789Z","level":"warn","logger":"etl.load","msg":"slow \"query\"","ms":812.5,"rows":120,"big":1e30,"request":{"status":200,"a.b":{"c":"d"}},"x.y":"dotted","n\"":null,"error":{"code":5},"stack":"a\nb","caller":"m.go:1","foreign":true,"app":"etl","worker":"w3","run":"4fK9xQ2LmP","seq":4211}`

func TestParse(t *testing.T) {
	r, err := record.Parse([]byte(sample + "\n"))
	want := record.Record{
		Time: time.Date(2026, 11, 21, 10, 0, 0, 123456789, time.UTC), Level: record.Warn, Logger: "etl.load", Msg: `slow "query"`,
		Error: `{"code":5}`, Stack: "a\nb", Caller: "m.go:1",
		Identity: record.Identity{App: "etl", Worker: "w3", Run: "4fK9xQ2LmP"}, Seq: 4211, Foreign: true, Line: []byte(sample),
	}
	if err != nil || !reflect.DeepEqual(r, want) {
		t.Errorf("%v\n got %+v\nwant %+v", err, r, want)
	}
	var keys []string
	for k := range r.Fields() {
		keys = append(keys, k)
	}
	if !slices.Equal(keys, []string{"ms", "rows", "big", "request", "x.y", `n"`}) {
		t.Errorf("%q", keys)
	}
	if r, err := record.Parse([]byte(`{}`)); err != nil || !r.Time.IsZero() || r.Level != 0 {
		t.Errorf("%+v %v", r, err)
	}
	for _, s := range []string{`{"seq":-1}`, `{"seq":"1"}`, `{"time":5}`, `{"level":"nix"}`, `{"a":1`, `{}{}`, `[]`, ``} {
		if r, err := record.Parse([]byte(s)); err == nil {
			t.Errorf("%s: %+v", s, r)
		}
	}
}

func TestGet(t *testing.T) {
	r, _ := record.Parse([]byte(sample))
	got := func(v any, ok bool) any {
		if !ok {
			return nil
		}
		return v
	}
	i := func(key string) any { v, ok := r.Int(key); return got(v, ok) }
	f := func(key string) any { v, ok := r.Float(key); return got(v, ok) }
	s := func(key string) any { v, ok := r.Str(key); return got(v, ok) }
	for _, c := range []struct {
		what      string
		got, want any
	}{
		{"a whole number", i("rows"), int64(120)}, {"one within an object", i("request.status"), int64(200)}, {"a key of ours", i("seq"), int64(4211)},
		{"not whole", i("ms"), nil}, {"too large", i("big"), nil}, {"text is no number", i("msg"), nil},
		{"a number", f("ms"), 812.5}, {"a whole one, too", f("rows"), 120.0}, {"null is no number", f(`n"`), nil}, {"nor is what is not there", f("nothing"), nil},
		{"text", s("msg"), `slow "query"`}, {"a key with a dot", s("x.y"), "dotted"}, {"within it", s("request.a.b.c"), "d"},
		{"a number is no text", s("rows"), nil}, {"not in the object", s("request.nothing"), nil},
	} {
		if c.got != c.want {
			t.Errorf("%s: %v, want %v", c.what, c.got, c.want)
		}
	}
}

func FuzzGet(f *testing.F) {
	f.Add([]byte(sample), "request.a.b.c")
	for _, s := range badText {
		f.Add([]byte(`{"`+s+`":"`+s+`"}`), s)
	}
	f.Fuzz(func(t *testing.T, line []byte, key string) {
		r := record.Record{Line: line}
		r.Int(key)
		r.Float(key)
		if s, ok := r.Str(key); ok && json.Valid(line) {
			var v any
			if raw, _ := r.Get(key); json.Unmarshal(raw, &v) != nil || v != s {
				t.Errorf("%q of %s: %q", key, line, s)
			}
		}
	})
}

func TestCauseOfObjectsAndGroups(t *testing.T) {
	for _, c := range []struct{ fields, want string }{
		{`"fields.error":{"message":"full","order":7}`, "full"},
		{`"fields.error":{"message":"save","err":"save: full"}`, "save: full"},
		{`"fields.error":{"message":"save","cause":{"message":"write","cause":"full"}}`, "save: write: full"},
		{`"err":{"message":"save: full","cause":"full"}`, "save: full"},
		{`"err":{"msg":"full"}`, "full"},
		{`"error.message":"full"`, "full"},
		{`"trace":{"sql":"select 1","error":"no such table"}`, "no such table"},
		{`"a":{"n":1},"b":{"c":{"error":{"msg":"full"}}}`, "full"},
		{`"trace":{"error":"inner"},"err":"outer"`, "outer"},
		{`"trace":{"error":"inner"},"error":"outer"`, "outer"},

		// From another program's JSON.
		{`"error":{"code":28,"msg":"full"}`, "full"},
		{`"error":{"msg":"save","cause":{"msg":"full"}}`, "save: full"},
		{`"error":{"msg":"no","details":{"reason":"quota"}}`, `no {"msg":"no","details":{"reason":"quota"}}`},
		{`"error":{"msg":"no","reasons":["quota"]}`, `no {"msg":"no","reasons":["quota"]}`},
		{`"fields.error":{"message":"save","err":"save: full"},"error":"save"`, "save: full"},
		{`"err":{"type":"IOError","message":"full","code":28},"error":"IOError: full"`, "IOError: full"},
		{`"fields.error":{"error":"Bad Gateway","message":"full"},"error":"full"`, "full: Bad Gateway"},
		{`"err":{"message":"save","error":"full"}`, "save: full"},
		{`"error":{"code":"full","msg":"failed"}`, `failed {"code":"full","msg":"failed"}`},
		{`"error":{"code":28}`, `{"code":28}`},
		{`"error":"{\"msg\":\"full\"}"`, `{"msg":"full"}`},

		{`"stats":{"error":0.3,"errors":"3"},"trace":{"error":"<nil>"}`, ""},
		{`"fields.error":{"order":7},"otlp.error":"too long"`, ""},
	} {
		r, err := record.Parse([]byte(`{"msg":"m",` + c.fields + `}`))
		if err != nil || r.Cause() != c.want {
			t.Errorf("%s: got %q and %v, want %q", c.fields, r.Cause(), err, c.want)
		}
	}
}

func TestCause(t *testing.T) {
	for line, want := range map[string]string{
		`{"msg":"m","error":"first"}`:                "first",
		`{"msg":"m","err":"second","error":"first"}`: "first",
		`{"msg":"m","err":"second"}`:                 "second",
		`{"err":{"message":"inner","code":7}}`:       "inner",
		`{"msg":"m","err":"<nil>"}`:                  "",
		`{"msg":"m","err":null}`:                     "",
		`{"msg":"m","err":0.0132}`:                   "",
		`{"msg":"m","errors":"3","db":{"err":"x"}}`:  "",
	} {
		r, err := record.Parse([]byte(line))
		if err != nil || r.Cause() != want {
			t.Errorf("%s: %q, %v; want %q", line, r.Cause(), err, want)
		}
	}
}
