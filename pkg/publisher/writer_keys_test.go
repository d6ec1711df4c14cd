package publisher

import (
	"io"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestWriterKnowsZapsDevelopmentKeys(t *testing.T) {
	p, c := newCapture(t, Config{})
	w := p.Writer(LineOptions{})
	_, _ = io.WriteString(w, `{"L":"ERROR","T":"2026-11-21T11:00:00.250+0100","N":"etl","C":"load/load.go:88","M":"failed","error":"no table","message":"mine","s":1,"S":"main.load\n\tload.go:88"}`+"\n")
	testutil.CheckFields(t, c.one(t, p), map[string]any{
		"level": "error", "time": "2026-11-21T10:00:00.250000000Z", "logger": "etl", "caller": "load/load.go:88", "msg": "failed",
		"error": "no table", "stack": "main.load\n\tload.go:88", "message": "mine", "s": "1", "L": nil, "M": nil,
	})
	_, _ = io.WriteString(w, `{"L":"large","M":"medium","msg":"sizes"}`+"\n")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"level": "info", "msg": "sizes", "L": "large", "M": "medium"})
}

func TestWriterUsesConfiguredKeys(t *testing.T) {
	p, c := newCapture(t, Config{})
	o := LineOptions{Keys: Keys{Time: "at", Level: "sev", Msg: "text", Logger: "part", Error: "why", Stack: "frames", Caller: "src"}}
	const line = `{"sev":"warn","level":3,"error":0.5,"at":"2026-11-21T10:00:00Z","part":"etl","why":"no table","frames":"f","src":"a/b.go:1","message":"mine","text":"failed"}` + "\n"
	want := map[string]any{
		"level": "warn", "time": "2026-11-21T10:00:00.000000000Z", "logger": "etl", "msg": "failed", "error": "no table", "stack": "f",
		"caller": "a/b.go:1", "fields.level": "3", "fields.error": "0.5", "message": "mine", "text": nil, "sev": nil,
	}
	_, _ = io.WriteString(p.Writer(o), line)
	testutil.CheckFields(t, c.one(t, p), want)
	testutil.Must(t, p.Lines(t.Context(), strings.NewReader(line), o))
	testutil.CheckFields(t, c.one(t, p), want)

	// The other keys are found as usual, and zerolog's own time comes before a field of that name.
	_, _ = io.WriteString(p.Writer(LineOptions{Keys: Keys{Msg: "text"}}),
		`{"level":"error","text":"failed","time":"noon","time":"2026-11-21T10:00:00Z","message":"mine"}`+"\n")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"level": "error", "msg": "failed", "message": "mine", "time": "2026-11-21T10:00:00.000000000Z"})
}
