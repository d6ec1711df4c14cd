package redact

import (
	"encoding/json"
	"log/slog"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// applied returns the fields of a record after f, which may be nil.
func applied(f Func, addFields func(*encode.Line)) string {
	l := encode.GetLine()
	l.Start(time.Unix(1.8e9, 0), record.Info, "", "m")
	addFields(l)
	if f != nil {
		l = f.ApplyToRecord(l)
	}
	defer l.Free()
	_, fields, _ := strings.Cut(string(l.Finish(math.MaxInt)), `"msg":"m",`)
	return fields
}

func TestUnchangedValuesStayAsEncoded(t *testing.T) {
	addFields := func(l *encode.Line) {
		l.Raw("n", []byte(`[-0,1.50,1e400,12345678901234567890123,null,true]`))
		l.Float("zero", math.Copysign(0, -1))
		l.Str("text", "a\n\"é\"\x1b")
		l.Raw("nested", []byte(`{"a":{"b":["{",{}]}}`))
		l.Stack("main.go:7")
		l.Caller("etl/load.go", 88)
	}
	if got, want := applied(Func(nil).orIdentity(), addFields), applied(nil, addFields); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// Each level of a nested value is built in a pooled buffer, which the next one takes.
func TestNestedValuesAreReplacedAsInADecodedTree(t *testing.T) {
	hide := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == "secret" {
			a.Value = slog.StringValue("***")
		}
		return a
	}
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 34))
		var object func(depth int) (given, want map[string]any)
		object = func(depth int) (given, want map[string]any) {
			given, want = map[string]any{}, map[string]any{}
			for range 1 + random.IntN(4) {
				key := []string{"a", "b\n", `"c"`, "é", "secret"}[random.IntN(5)]
				given[key] = strings.Repeat([]string{"x", "\"\n", "é\\"}[random.IntN(3)], random.IntN(400))
				want[key] = given[key]
				if key == "secret" {
					want[key] = "***"
				} else if depth > 0 && random.IntN(2) == 0 {
					inner, hidden := object(depth - 1)
					given[key], want[key] = []any{inner, inner}, []any{hidden, hidden}
				}
			}
			return given, want
		}
		given, want := object(2)
		field := func(value any) func(*encode.Line) {
			return func(l *encode.Line) { l.Raw("tree", testutil.Value(json.Marshal(value))) }
		}
		if got, want := applied(hide, field(given)), applied(nil, field(want)); got != want {
			t.Fatalf("seed %d: got %s, want %s", seed, got, want)
		}
	}
}

func TestRuleMayKeepWhatItGets(t *testing.T) {
	var kept []string
	keep := func(_ []string, a slog.Attr) slog.Attr {
		kept = append(kept, a.Key, a.Value.String())
		return a
	}
	applied(keep, func(l *encode.Line) { l.Raw("user", []byte(`{"name":"ada"}`)) })
	for range 10 { // these use the pooled lines again
		applied(Func(nil).orIdentity(), func(l *encode.Line) { l.Str("other", strings.Repeat("x", 100)) })
	}
	if want := []string{"msg", "m", "name", "ada", "user", `{"name":"ada"}`}; !slices.Equal(kept, want) {
		t.Errorf("the rule has kept %q, want %q", kept, want)
	}
}

func TestStringThatRuleKeepsDoesNotKeepItsRecord(t *testing.T) {
	const records, bodySize = 100, 1 << 20
	var kept []string
	keep := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == "mail" {
			kept = append(kept, a.Key, a.Value.String())
		}
		return a
	}
	body := strings.Repeat("x", bodySize)
	for range records {
		applied(keep, func(l *encode.Line) {
			l.Str("mail", "ada@shop.example")
			l.Str("body", body)
		})
	}
	runtime.GC()
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	if memory.HeapAlloc > records*bodySize/2 {
		t.Errorf("%d strings keep %d bytes alive", len(kept), memory.HeapAlloc)
	}
	runtime.KeepAlive(kept)
}

func TestNestedValueKeepsTheLimitsOfAValue(t *testing.T) {
	got := applied(Func(nil).orIdentity(), func(l *encode.Line) { l.Raw("db", []byte(`{"url":"pg://app:s3cret@db/x"}`)) })
	if want := `"db":{"url":"pg://app:xxxxx@db/x"}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	deep := []byte(strings.Repeat("[", jsonline.MaxValueDepth) + strings.Repeat("]", jsonline.MaxValueDepth))
	got = applied(Func(nil).orIdentity(), func(l *encode.Line) {
		l.OpenGroup("group")
		l.Raw("deep", deep)
	})
	if !strings.HasPrefix(got, `"group":"{`) {
		t.Errorf("got %s, want the group as a string", got)
	}
}
