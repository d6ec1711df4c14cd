package redact

import (
	"log/slog"
	"math"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/codec/encode"
	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/pkg/record"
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
