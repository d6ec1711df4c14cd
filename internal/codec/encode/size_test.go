package encode

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"strings"
	"testing"
)

func TestValueIsMarkedIfAndOnlyIfCut(t *testing.T) {
	large := strings.Repeat("x", maxValueSize)
	const mark = `"!SIZE: more than 4 MiB"`
	for _, c := range []struct {
		name string
		v    any
		want string // without the text of large
	}{
		{"list", []string{large, "b", "c"}, `["",` + mark + `]`},
		{"list that goes on with nil", []any{large, nil, 3}, `["",` + mark + `]`},
		{"outer list", [][]string{{large}, {"b"}}, `[[""],` + mark + `]`},
		{"map", map[string]any{"a": large, "b": nil, "c": 3}, `{"a":"","b":` + mark + `}`},
		{"group", slog.Group("", "a", large, "b", 2, "c", 3).Value, `{"a":"","b":` + mark + `}`},
		{"struct", struct{ A, B string }{large, "b"}, `{"A":"","B":` + mark + `}`},
		{"whole list", []string{"a", large}, `["a",""]`},
		{"whole map", map[string]string{"a": large}, `{"a":""}`},
		{"whole group", slog.Group("", "a", large, slog.Attr{}).Value, `{"a":""}`},
	} {
		if got := strings.Replace(string(AppendValue(nil, c.v)), large, "", 1); got != c.want {
			t.Errorf("%s\n got %.200s\nwant %s", c.name, got, c.want)
		}
	}
}

func TestKeysWithinKeysAreBounded(t *testing.T) {
	type node struct{ Edges map[*node]bool }
	graph := func(levels, width int) *node {
		var edges map[*node]bool
		for range levels {
			next := map[*node]bool{}
			for range width {
				next[&node{edges}] = true
			}
			edges = next
		}
		return &node{edges}
	}
	for _, v := range []*node{graph(23, 1), graph(45, 1), graph(45, 3)} {
		got := AppendValue(nil, v)
		if len(got) > maxValueSize || !json.Valid(got) || !bytes.Contains(got, []byte("!SIZE")) {
			t.Fatalf("got %d bytes, want valid JSON that is cut and marked: %.80s", len(got), got)
		}
	}
	want := `{"Edges":{"{\"Edges\":{\"{\\\"Edges\\\":null}\":true}}":true}}`
	if got := string(AppendValue(nil, graph(2, 1))); got != want {
		t.Errorf("a small graph is %s, want %s", got, want)
	}
}
