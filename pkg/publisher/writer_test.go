package publisher

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestWriterPlainLines(t *testing.T) {
	p, c := newCapture(t, Config{})
	w := p.Writer(LineOptions{Logger: "legacy", Level: record.Warn})
	l := log.New(w, "", 0)
	l.Print("one")
	l.Print("two\nlines")
	l.Print("")
	l.Print("\r")
	got := c.records(t, p)
	var msgs []string
	for _, r := range got {
		testutil.CheckFields(t, r, map[string]any{"level": "warn", "logger": "legacy"})
		msgs = append(msgs, r["msg"].(string))
	}
	if s := strings.Join(msgs, "|"); s != "one|two|lines" {
		t.Errorf("got messages %s, want one|two|lines", s)
	}
}

func TestWriterJSONLines(t *testing.T) {
	p, c := newCapture(t, Config{})
	w := p.Writer(LineOptions{Logger: "default"})
	l := slog.New(slog.NewJSONHandler(w, &slog.HandlerOptions{Level: slog.LevelDebug}))
	l.Debug("row loaded", "rows", 120, "logger", "etl.load")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"level": "debug", "msg": "row loaded", "rows": "120", "logger": "etl.load"})

	p.SetLevel("etl", record.Warn)
	l.Info("not let through", "logger", "etl.load")
	l.Warn("let through", "logger", "etl.load")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "let through"})
}

func TestWriterJoinsPartialWrites(t *testing.T) {
	p, c := newCapture(t, Config{})
	w := p.Writer(LineOptions{})
	for _, b := range []byte("{\"msg\":\"a\"}\nplain\nunfinished") {
		if n, err := w.Write([]byte{b}); n != 1 || err != nil {
			t.Fatalf("Write returned %d, %v; want 1, nil", n, err)
		}
	}
	if got := c.records(t, p); len(got) != 2 || got[0]["msg"] != "a" || got[1]["msg"] != "plain" {
		t.Errorf(`got records %v, want "a" and "plain"`, got)
	}
	testutil.Must(t, w.Sync())
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "unfinished"})
	io.WriteString(w, "next\n")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "next"})
}

func TestWriterDoesNotRetainInput(t *testing.T) {
	p, c := newCapture(t, Config{})
	w := p.Writer(LineOptions{})
	b := []byte("begin")
	w.Write(b)
	copy(b, "XXXXX")
	w.Write([]byte(" end\n"))
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "begin end"})
}

func TestWriterSyncWaitsForTheAcknowledgement(t *testing.T) {
	p, c := newCapture(t, Config{})
	w := p.Writer(LineOptions{})
	c.hold(50 * time.Millisecond)
	io.WriteString(w, "m\n")
	if err := w.Sync(); err != nil || len(c.received(t)) != 1 {
		t.Errorf("Sync returned %v with %d records there, want no error and 1 record", err, len(c.received(t)))
	}

	p, c = newCapture(t, Config{CloseTimeout: time.Millisecond})
	w = p.Writer(LineOptions{})
	defer c.holdUntil()()
	io.WriteString(w, "m\n")
	var unacked *UnackedError
	if err := w.Sync(); !errors.As(err, &unacked) || unacked.Records != 1 {
		t.Errorf("Sync returned %v, want an error for 1 unacknowledged record", err)
	}
}

func TestWriterAfterClose(t *testing.T) {
	p, _ := newCapture(t, Config{})
	w := p.Writer(LineOptions{})
	if err := w.Close(); err != nil {
		t.Error("closing the writer:", err)
	}
	if _, err := io.WriteString(w, "still open\n"); err != nil {
		t.Error("the writer's Close ended it:", err)
	}
	p.Close(context.Background())
	if _, err := io.WriteString(w, "m\n"); !errors.Is(err, ErrClosed) {
		t.Errorf("after the publisher's Close: got %v, want ErrClosed", err)
	}
}

func TestWriterFlushesFatalLineBeforeReturning(t *testing.T) {
	p, c := newCapture(t, Config{})
	c.hold(50 * time.Millisecond)
	fmt.Fprintln(p.Writer(LineOptions{}), `{"level":"fatal","msg":"last words"}`)
	if n := len(c.received(t)); n != 1 {
		t.Errorf("got %d records delivered when Write returned, want 1", n)
	}
}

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

func TestWriterCopiesItsAttrs(t *testing.T) {
	p, c := newCapture(t, Config{})
	attrs := []slog.Attr{slog.String("stream", "stdout")}
	w := p.Writer(LineOptions{Attrs: attrs})
	attrs[0] = slog.String("stream", "stderr")
	fmt.Fprintln(w, "a line")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"stream": "stdout"})
}
