package encode

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestLastValueOfALayerKeepsItsKey(t *testing.T) {
	a := func(n int) slog.Attr { return slog.Int("a", n) }
	failure := func(text string) slog.Attr { return slog.Any("error", errors.New(text)) }
	for _, c := range []struct {
		name                 string
		prefix, call, merged []slog.Attr
		want                 string
	}{
		{"oldest first", []slog.Attr{a(1), a(2)}, []slog.Attr{a(3)}, nil, `,"a#2":1,"a#3":2,"a":3`},
		{"only in the prefix", []slog.Attr{a(1), a(2)}, nil, nil, `,"a#2":1,"a":2`},
		{"number is taken", nil, []slog.Attr{a(1), slog.Int("a#2", 0), a(2)}, nil, `,"a#3":1,"a#2":0,"a":2`},
		{"empty group", nil, []slog.Attr{a(1), slog.Group("a", slog.Attr{})}, []slog.Attr{a(2)}, `,"a":1,"a#2":2`},
		{"reserved", nil, []slog.Attr{slog.Int("msg", 1), slog.Int("msg", 2)}, nil, `,"fields.msg#2":1,"fields.msg":2`},
		{"error", []slog.Attr{failure("1")}, []slog.Attr{failure("2"), failure("3")}, []slog.Attr{failure("4")},
			`,"error#2":"1","error#3":"2","error#4":"4","error":"3"`},
		{"stack", []slog.Attr{slog.String("stack", "1")}, []slog.Attr{slog.String("stack", "2")}, nil, `,"stack#2":"1","stack":"2"`},
		{"merged", []slog.Attr{a(1)}, []slog.Attr{a(2)}, []slog.Attr{a(3)}, `,"a#2":1,"a":2,"a#3":3`},
		{"merged and equal", []slog.Attr{a(1)}, []slog.Attr{a(2)}, []slog.Attr{a(2)}, `,"a#2":1,"a":2`},
		{"only merged", nil, nil, []slog.Attr{a(1), a(2), a(1)}, `,"a#2":1,"a#3":2,"a":1`},
	} {
		got := body(t, func(l *Line) {
			l.OpenLayer()
			l.AddPrefix(NewFieldPrefix(nil, func(l *Line) { l.Attrs(c.prefix) }))
			l.Attrs(c.call)
			l.MergeAttrs(c.merged)
		})
		if got != c.want {
			t.Errorf("%s\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

func randomRepeatedAttrs(random *rand.Rand, depth int, valueCount *int) (attrs []slog.Attr) {
	for range 1 + random.IntN(2*indexThreshold>>(2*depth)) {
		key := fmt.Sprint("k", random.IntN(indexThreshold>>(2*depth)))
		if depth < 2 && random.IntN(6) == 0 {
			attrs = append(attrs, slog.GroupAttrs(key, randomRepeatedAttrs(random, depth+1, valueCount)...))
			continue
		}
		*valueCount++
		attrs = append(attrs, slog.String(key, fmt.Sprint("value", *valueCount)))
	}
	return attrs
}

func withoutNumberedKeys(object map[string]any) map[string]any {
	for key, value := range object {
		if inner, ok := value.(map[string]any); ok {
			withoutNumberedKeys(inner)
		}
		if strings.Contains(key, "#") {
			delete(object, key)
		}
	}
	return object
}

// A record has the values that encoding/json reads from slog's own JSON, and loses none of the others.
func TestRepeatedKeysAgreeWithSlogsJSON(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		valueCount := 0
		attrs := randomRepeatedAttrs(random, 0, &valueCount)
		var printed strings.Builder
		slog.New(slog.NewJSONHandler(&printed, nil)).LogAttrs(t.Context(), 0, "", slog.GroupAttrs("all", attrs...))
		var want struct{ All map[string]any }
		testutil.Must(t, json.Unmarshal([]byte(printed.String()), &want))

		split := random.IntN(len(attrs))
		asFields := body(t, func(l *Line) {
			l.OpenLayer()
			l.AddPrefix(NewFieldPrefix(nil, func(l *Line) { l.Attrs(attrs[:split]) }))
			l.Attrs(attrs[split:])
		})
		for _, text := range []string{"{" + asFields[1:] + "}", string(AppendValue(nil, slog.GroupValue(attrs...)))} {
			var got map[string]any
			testutil.Must(t, json.Unmarshal([]byte(text), &got))
			kept := strings.Count(fmt.Sprint(got), "value")
			if kept != valueCount || !reflect.DeepEqual(withoutNumberedKeys(got), want.All) {
				t.Fatalf("got %d of %d values in\n%s\nwant the last ones of\n%s", kept, valueCount, text, &printed)
			}
		}
	}
}
