package publisher

import (
	"context"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// stdLoggers returns a logger for each way to connect package log to a publisher.
func stdLoggers(p *Publisher) map[string]*log.Logger {
	return map[string]*log.Logger{
		"slog":          slog.NewLogLogger(p.SlogHandler(), slog.LevelInfo),
		"Writer":        log.New(p.Writer(LineOptions{}), "", 0),
		"Writer, timed": log.New(p.Writer(LineOptions{}), "", log.LstdFlags),
	}
}

func TestStdlogLevelIsParsedFromText(t *testing.T) {
	p, c := newCapture(t, Config{})
	for name, l := range stdLoggers(p) {
		for text, level := range map[string]string{
			"[ERROR] cache is not reachable": "error", "WARNING: disk almost full": "warn", "cache.go:12: [WARN] cold": "warn",
			"[db] error: no table": "error", "WARN cold": "warn",
			"0 errors": "info", "the level is ERROR": "info", "errors: 0": "info",
		} {
			l.Print(text)
			if r := c.one(t, p); r["level"] != level || !strings.HasSuffix(r["msg"].(string), text) {
				t.Errorf("%s: %q gives %v, want that text at level %v", name, text, r, level)
			}
		}
	}
	l := stdLoggers(p)["slog"]
	l.Print("[DEBUG] two\n  lines")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"level": "info", "msg": "[DEBUG] two\n  lines", "stack": nil})
	slog.New(p.SlogHandler()).Info("[ERROR] slog has levels of its own")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"level": "info"})

	p.SetLevel("", record.Warn)
	l.Print("filtered")
	_ = l.Output(1, "[WARN] not filtered")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"level": "warn", "msg": "[WARN] not filtered"})
}

func TestHTTPHandlerPanicIsOneErrorRecord(t *testing.T) {
	p, c := newCapture(t, Config{Levels: "warn"})
	for name, l := range stdLoggers(p) {
		s := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic("no such row") }))
		s.Config.ErrorLog = l
		s.Start()
		if _, err := http.Get(s.URL); err == nil {
			t.Fatal("the request succeeded, want it to fail with the handler's panic")
		}
		s.Close()
		r := c.one(t, p)
		if stack, _ := r["stack"].(string); r["level"] != "error" || !strings.HasSuffix(r["msg"].(string), ": no such row") ||
			!strings.HasPrefix(stack, "goroutine ") || !strings.Contains(stack, "stdlog_test.go") {
			t.Errorf(`%s: got %v, want an error record that ends in ": no such row", `+
				"with a goroutine's stack through stdlog_test.go",
				name, r)
		}
	}
	w := p.Writer(LineOptions{})
	fmt.Fprintf(w, "panic: recovered\n\n%s", debug.Stack())
	testutil.CheckFields(t, c.one(t, p), map[string]any{"level": "error", "msg": "panic: recovered"})

	// Unrelated lines in one Write stay separate records.
	_, _ = io.WriteString(w, "ERROR one\nWARN two\n")
	if got := c.records(t, p); len(got) != 2 {
		t.Errorf("got %v, want 2 records", got)
	}
}

// logr asks whether a level is enabled before it names the logger, and joins names with a slash.
func TestLoggerAttributeSelectsLevel(t *testing.T) {
	p, c := newCapture(t, Config{Levels: "ctl=debug,noisy=error"})
	l := slog.New(p.SlogHandler())
	l.Debug("filtered")
	l.Debug("filtered", "logger", "other")
	l.Warn("filtered", "logger", "noisy/sub")
	l.Log(t.Context(), slog.LevelDebug-1, "filtered", "logger", "ctl")
	l.Log(t.Context(), -1, "V(1)", "logger", "ctl/pods")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "V(1)", "level": "debug", "logger": "ctl/pods"})
}

func TestTraceIDIsCopiedOutOfGroup(t *testing.T) {
	p, c := newCapture(t, Config{ContextAttrs: func(context.Context) []slog.Attr {
		return []slog.Attr{slog.String("trace_id", "0a0b"), slog.String("span_id", "0c"), slog.String("user", "ann")}
	}})
	slog.New(p.SlogHandler()).WithGroup("db").InfoContext(t.Context(), "m", "rows", 3)
	r := c.one(t, p)
	testutil.CheckFields(t, r, map[string]any{"trace_id": "0a0b", "span_id": "0c", "user": nil})
	if got := fmt.Sprint(r["db"]); got != "map[rows:3 span_id:0c trace_id:0a0b user:ann]" {
		t.Errorf("the group is %s, want map[rows:3 span_id:0c trace_id:0a0b user:ann]", got)
	}
}

func TestWithFields(t *testing.T) {
	p, c := newCapture(t, Config{})
	outer := WithFields(t.Context(), "trial", 17, slog.String("fold", "a"))
	inner := WithFields(outer, "fold", "b")
	l := slog.New(p.SlogHandler())
	l.WithGroup("db").InfoContext(inner, "m", "rows", 3)
	testutil.CheckFields(t, c.one(t, p), map[string]any{"trial": "17", "fold": "b", "fold#2": nil})
	l.InfoContext(outer, "m", "trial", 17, "fold", "mine")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"trial": "17", "trial#2": nil, "fold": "mine", "fold#2": "a"})
	other, _ := newLogrus()
	p.InstallLogrus(other)
	other.WithContext(outer).Info("m")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"trial": "17", "fold": "a"})
}
