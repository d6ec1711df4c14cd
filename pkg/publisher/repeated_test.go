package publisher

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestRepeatedKeyMeansItsLastValue(t *testing.T) {
	p, c := newCapture(t, Config{Fields: "part=first part=constant"})
	part := func(value string) slog.Attr { return slog.String("part", value) }
	viaSlog := slog.New(p.SlogHandler())
	viaLogrus, _ := newLogrus()
	p.InstallLogrus(viaLogrus)
	ctx := WithFields(t.Context(), "part", "context")
	for name, log := range map[string]func(){
		"Logger":         func() { p.Logger("").With(part("api")).Info("m", part("db")) },
		"slog's With":    func() { viaSlog.With(part("api")).With(part("db")).Info("m") },
		"slog's call":    func() { viaSlog.Info("m", part("api"), part("db"), "logger", "named") },
		"slog's context": func() { viaSlog.With(part("api")).InfoContext(ctx, "m", part("db")) },
		"logrus":         func() { viaLogrus.WithContext(ctx).WithField("part", "db").Info("m") },
		"Writer":         func() { fmt.Fprintln(p.Writer(LineOptions{}), `{"msg":"m","part":"api","part":"db"}`) },
	} {
		t.Run(name, func(t *testing.T) {
			log()
			testutil.CheckFields(t, c.one(t, p), map[string]any{"part": "db"})
		})
	}
	viaSlog.With(part("api")).Info("m", part("db"))
	testutil.CheckFields(t, c.one(t, p), map[string]any{"part#2": "first", "part#3": "constant", "part#4": "api", "part": "db"})
	fmt.Fprintln(p.Writer(LineOptions{}), "m")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"part#2": "first", "part": "constant"})
}

func TestCallKeepsItsKeyBesideContextAttrs(t *testing.T) {
	p, c := newCapture(t, Config{ContextAttrs: func(context.Context) []slog.Attr {
		return []slog.Attr{slog.String("user", "context"), slog.String("span", "outer"), slog.String("span", "inner")}
	}})
	log := slog.New(p.SlogHandler())
	log.InfoContext(t.Context(), "m", "user", "call")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"user": "call", "user#2": "context", "span": "inner", "span#2": "outer"})
	log.WithGroup("db").InfoContext(t.Context(), "m", "user", "call")
	group, _ := c.one(t, p)["db"].(map[string]any)
	testutil.CheckFields(t, group, map[string]any{"user": "call", "span": "inner"})
}

func TestExceptionKeepsItsErrorBesideAnAttribute(t *testing.T) {
	p, c := newCapture(t, Config{})
	p.Logger("").With(slog.String("error", "bound")).Exception(errors.New("raised"), "m", slog.String("error", "given"))
	testutil.CheckFields(t, c.one(t, p), map[string]any{"error": "raised", "error#2": "bound", "error#3": "given"})
}

func TestEachValueOfARepeatedKeyIsRedacted(t *testing.T) {
	rule := func(_ []string, a slog.Attr) slog.Attr {
		switch a.Key {
		case "password":
			return slog.String(a.Key, "***")
		case "part":
			a.Key = "component"
		}
		return a
	}
	for _, cfg := range []Config{{ReplaceAttr: rule}, {ReplaceOriginal: rule}} {
		p, c := newCapture(t, cfg)
		slog.New(p.SlogHandler()).With("password", "s3cret", "part", "api").Info("m", "password", "s3cret", "part", "db")
		testutil.CheckFields(t, c.one(t, p), map[string]any{"password": "***", "password#2": "***", "component": "db", "component#2": "api"})
	}

	p, c := newCapture(t, Config{ReplaceAttr: rule})
	fmt.Fprintln(p.Writer(LineOptions{}), `{"msg":"m","error":"password=s3cret","error":"password=s3cret","password":1,"password":"s3cret"}`)
	if got := fmt.Sprint(c.one(t, p)); strings.Contains(got, "s3cret") {
		t.Errorf("got %s, want no secret in it", got)
	}
}
