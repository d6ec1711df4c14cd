package encode

import (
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
