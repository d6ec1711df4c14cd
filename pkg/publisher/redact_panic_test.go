package publisher

import (
	"context"
	"fmt"
	"log/slog"
	"reflect"
	"testing"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// slog's handlers do not pass the keys of a map to a rule, so usualSlogRules never panics there.
func TestPanicOfReplaceAttrHidesOnlyThatValue(t *testing.T) {
	p, c := newCapture(t, Config{ReplaceAttr: usualSlogRules})
	s, lr := slog.New(p.SlogHandler()), logrus.New()
	p.InstallLogrus(lr)
	order := map[string]any{"source": "web", "level": 3, "user": "ada", "password": "s3cret"}
	want := map[string]any{"source": "(redacted)", "level": "(redacted)", "user": "ada", "password": "***"}
	for name, call := range map[string]func(){
		"slog":    func() { s.Info("m", "order", order) },
		"With":    func() { s.With("order", order).Info("m") },
		"context": func() { s.InfoContext(WithFields(context.Background(), "order", order), "m") },
		"native":  func() { p.Logger("").Info("m", slog.Any("order", order)) },
		"logrus":  func() { lr.WithField("order", order).Info("m") },
		"Writer": func() {
			fmt.Fprintln(p.Writer(LineOptions{}), `{"msg":"m","order":{"source":"web","level":3,"user":"ada","password":"s3cret"}}`)
		},
	} {
		call()
		if r := c.one(t, p); r["msg"] != "m" || !reflect.DeepEqual(r["order"], want) {
			t.Errorf("%s: got %v, want the order %v", name, r, want)
		}
	}
}

func TestReplaceAttrMayPanicOnMessageAndConstantFields(t *testing.T) {
	rule := func(_ []string, a slog.Attr) slog.Attr { return slog.Int64(a.Key, a.Value.Int64()) }
	p, c := newCapture(t, Config{ReplaceAttr: rule, Fields: "region=eu"})
	p.Logger("").Info("m")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "(redacted)", "region": "(redacted)"})
}
