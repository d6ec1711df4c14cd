package publisher

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/sirupsen/logrus"
)

type password string

func (password) String() string { return "***" }

type card struct{ Number string }

func (card) LogValue() slog.Value {
	return slog.GroupValue(slog.String("last", "42"), slog.Group("", "kind", "visa"), slog.Attr{})
}

type endless struct{}

func (e endless) LogValue() slog.Value { return slog.GroupValue(slog.Any("again", e)) }

func TestNestedLogValuersAreResolved(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, _ := newLogrus()
	p.InstallLogrus(l)
	order := struct{ Cards []any }{[]any{card{"t0p"}, &card{"t0p"}}}
	l.WithField("order", order).Info("m")
	slog.New(p.SlogHandler()).Info("m", "order", &order, "endless", []any{endless{}})
	for _, r := range c.records(t, p) {
		if s := fmt.Sprint(r["order"]); s != "map[Cards:[map[kind:visa last:42] map[kind:visa last:42]]]" {
			t.Error(s)
		}
	}
}

func TestLogrusUsesStringAsItsFormatterWould(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, _ := newLogrus()
	p.InstallLogrus(l)
	l.WithFields(logrus.Fields{"p": password("t0p"), "in": struct{ M map[password][]password }{map[password][]password{"t0p": {"t0p"}}}}).Info("m")
	if r := c.one(t, p); fmt.Sprint(r["p"], r["in"]) != "***map[M:map[***:[***]]]" {
		t.Error(r)
	}
	l.SetFormatter(&logrus.JSONFormatter{})
	l.WithField("c", celsius(21)).Info("m")
	has(t, c.one(t, p), map[string]any{"c": "21"})
}

func TestLogrusLaterHooksAndFormatters(t *testing.T) {
	var warnings bytes.Buffer
	p, c := newCapture(t, Config{Diagnostics: warningsTo(&warnings)})
	l, out := newLogrus()
	p.InstallLogrus(l)
	var text string
	l.AddHook(&otherHook{fire: func(e *logrus.Entry) (err error) {
		e.Data["password"], e.Message = "***", "clean"
		text, err = e.String()
		return err
	}})
	for i := range 3 {
		l.WithField("password", "t0p").Info("t0p")
		has(t, c.one(t, p), map[string]any{"password": "***", "msg": "clean"})
		if !strings.Contains(text, "msg=clean") || strings.Count(out.String(), "clean") != i {
			t.Errorf("the hook got %q, the output %q", text, out)
		}
		l.SetFormatter(&countingFormatter{})
		l.SetOutput(out)
	}
	p.Close(t.Context())
	if strings.Count(warnings.String(), "countingFormatter") != 1 {
		t.Errorf("warnings: %s", &warnings)
	}
}

func TestReplaceAttrThatChangesNothing(t *testing.T) {
	p, c := newCapture(t, Config{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		return slog.String(a.Key, strings.ReplaceAll(a.Value.String(), "t0p", "***"))
	}})
	p.Logger("").Info("m", slog.Any("v", map[string]any{"l": []string{"a"}, "e": struct{}{}}))
	if s := fmt.Sprint(c.one(t, p)["v"]); s != "map[e:map[] l:[a]]" {
		t.Error(s)
	}
	const line = `loaded file="a b" n=3 {"rows": "7"}`
	fmt.Fprintln(p.Writer(LineOptions{}), line)
	has(t, c.one(t, p), map[string]any{"msg": line})
}
