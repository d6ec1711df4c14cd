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
		t.Errorf("messages %s", s)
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
			t.Fatal(n, err)
		}
	}
	if got := c.records(t, p); len(got) != 2 || got[0]["msg"] != "a" || got[1]["msg"] != "plain" {
		t.Errorf("records %v", got)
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
		t.Errorf("Sync returned %v with %d records there", err, len(c.received(t)))
	}

	p, c = newCapture(t, Config{CloseTimeout: time.Millisecond})
	w = p.Writer(LineOptions{})
	defer c.holdUntil()()
	io.WriteString(w, "m\n")
	var unacked *UnackedError
	if err := w.Sync(); !errors.As(err, &unacked) || unacked.Records != 1 {
		t.Errorf("Sync returned %v", err)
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
		t.Error("after the publisher's Close:", err)
	}
}

func TestWriterFatalLineIsDeliveredFirst(t *testing.T) {
	p, c := newCapture(t, Config{})
	c.hold(50 * time.Millisecond)
	fmt.Fprintln(p.Writer(LineOptions{}), `{"level":"fatal","msg":"last words"}`)
	if n := len(c.received(t)); n != 1 {
		t.Errorf("%d records were there when Write returned", n)
	}
}
