package publisher

import (
	"log/slog"
	"slices"
	"testing"

	fromslog "github.com/sirupsen/logrus/hooks/slog"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestRulesSeeGroupsThatLogrusHasFlattened(t *testing.T) {
	rule := func(groups []string, a slog.Attr) slog.Attr {
		switch {
		case a.Key == "password", a.Key == "db.password", a.Key == "db.dsn": // like a hash, it shows how often it ran
			return slog.String(a.Key, "hash("+a.Value.String()+")")
		case a.Key == "pin" && slices.Equal(groups, []string{"db", "admin"}):
			return slog.Attr{}
		}
		return a
	}
	for name, cfg := range map[string]Config{"ReplaceAttr": {ReplaceAttr: rule}, "ReplaceOriginal": {ReplaceOriginal: rule}} {
		t.Run(name, func(t *testing.T) {
			p, c := newCapture(t, cfg)
			l, _ := newLogrus()
			p.InstallLogrus(l)
			slog.New(fromslog.NewHandler(l, nil)).WithGroup("db").Info("m",
				"password", "a", "dsn", "b", "pin", 1, "hosts", []string{"h"}, slog.Group("admin", "password", "c", "pin", 2))
			testutil.CheckFields(t, c.one(t, p), map[string]any{
				"db.password": "hash(a)", "db.dsn": "hash(b)", "db.pin": "1", "db.admin.password": "hash(c)", "db.admin.pin": nil,
			})
		})
	}
}

func TestAllowListKeepsTheDottedKeysOfLogrus(t *testing.T) {
	p, c := newCapture(t, Config{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key != "msg" && a.Key != "http.method" {
			return slog.Attr{}
		}
		return a
	}})
	l, _ := newLogrus()
	p.InstallLogrus(l)
	l.WithContext(t.Context()).WithField("http.method", "GET").Info("m")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"http.method": "GET"})
}
