package filter

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func FuzzPortable(f *testing.F) {
	for _, text := range []string{
		"status=500,502 or not health", "route=/api/* msg~^H", "route=*", `route!=""`, "duration_ms>0.3s", "number(took)<=250ms", "took>0",
		"status<1e400", "level>=warn", "time>yesterday", "time<9999-12-31", "route>3", "status=took", "took=inf", `status="502"`, "msg!~x",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		sent, err := Spec{Filters: []string{text}}.Parse(time.Now().UTC())
		if err != nil || !utf8.ValidString(text) {
			return
		}
		var p Portable
		testutil.Must(t, json.Unmarshal(testutil.Value(json.Marshal(sent.Portable())), &p))
		got, want := NewMatcher(testutil.Value(p.Filter())), NewMatcher(sent)
		if got.Match([]byte(request)) != want.Match([]byte(request)) || !slices.Equal(Warnings(got), Warnings(want)) {
			t.Errorf("%q has another result after transfer; notes %q, want %q", text, Warnings(got), Warnings(want))
		}
	})
}

func TestPortableRefusesInvalidExpressions(t *testing.T) {
	for _, expr := range []string{
		`{"op":"xor"}`, `{"op":"not"}`, `{"op":"text"}`, `{"op":"field"}`, `{"op":"not","subs":[{"op":"and"}]}`,
		`{"op":"field","field":{"key":"a","globs":[[]]}}`, `{"op":"field","field":{"key":"a","values":[{"op":"%"}]}}`,
	} {
		var p Portable
		testutil.Must(t, json.Unmarshal([]byte(`{"expr":`+expr+`}`), &p))
		if _, err := p.Filter(); err == nil {
			t.Errorf("%s is accepted", expr)
		}
	}
}

// A field that Portable lacks would be ignored silently by a log on another machine.
func TestPortableKnowsEveryField(t *testing.T) {
	for value, want := range map[reflect.Type]int{
		reflect.TypeFor[Filter](): 14, reflect.TypeFor[Expr](): 5, reflect.TypeFor[comparison](): 9, reflect.TypeFor[Condition](): 13,
	} {
		if value.NumField() != want {
			t.Errorf("%v has %d fields, not %d: update portable.go, and then this test", value, value.NumField(), want)
		}
	}
}
