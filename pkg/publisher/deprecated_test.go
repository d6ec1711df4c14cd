package publisher

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestDeprecatedNames(t *testing.T) {
	p, c := newCapture(t, Config{Overflow: Shed, Buffer: DefaultBuffer, Levels: "other=trace"})
	if err := p.SetLevels("etl=debug"); err != nil || p.Enabled("other", record.Debug) || p.SetLevels("loud") == nil {
		t.Errorf(`SetLevels: got %v, want no error, debug still off for other loggers, and "loud" refused`, err)
	}
	log := p.Named("etl").WithCaller(0).Named("load").With([]Field{Int("rows", 7)}...)
	log.Debug("m", Err(io.EOF), Group("", String("file", "a")))
	r := c.one(t, p)
	testutil.CheckFields(t, r, map[string]any{"logger": "etl.load", "rows": "7", "error": "EOF", "file": "a"})
	if !strings.Contains(fmt.Sprint(r["caller"]), "deprecated_test.go") {
		t.Errorf("got %v, want a caller in deprecated_test.go", r)
	}
	func() {
		defer log.Recover("recovered")
		defer log.Repanic("passing")
		log.Panic("boom")
	}()
	if got := c.records(t, p); len(got) != 3 || got[1]["level"] != "panic" || got[2]["error"] != "boom" {
		t.Errorf("got %v, want 3 records, the second at level panic and the third with error boom", got)
	}
	if cfg := (Config{Conn: Connection{URL: "nats://127.0.0.1:1"}}); cfg.withDefaults().NATS.URL != cfg.Conn.URL {
		t.Error("Conn is ignored")
	}
}

func TestRecoverAndRepanicRedact(t *testing.T) {
	p, c := newCapture(t, Config{ReplaceAttr: usualSlogRules})
	log := p.Logger("")
	for want, value := range map[string]any{
		"dial pg://app:xxxxx@db":                 errors.New("dial pg://app:s3cret@db"),
		`(map[string]string) {"password":"***"}`: map[string]string{"password": "s3cret"},
		"map[user:ada]":                          map[string]string{"user": "ada"},
		"EOF":                                    io.EOF,
	} {
		func() {
			defer log.Recover("recovered")
			defer log.Repanic("passing")
			panic(value)
		}()
		if got := c.records(t, p); len(got) != 2 || got[0]["error"] != want || got[1]["error"] != want {
			t.Errorf("got %v, want two records with the error %s", got, want)
		}
	}
}

// A deniedLogin has a field that its text omits.
type deniedLogin struct{}

func (deniedLogin) Error() string { return "denied" }

func (deniedLogin) LogValue() slog.Value {
	return slog.GroupValue(slog.String("reason", "denied"), slog.String("password", "s3cret"))
}

func TestRecoverLogsOnlyTheTextOfAnError(t *testing.T) {
	p, c := newCapture(t, Config{ReplaceAttr: func(groups []string, a slog.Attr) slog.Attr {
		if a.Key == "error" {
			return slog.String(a.Key, "seen: "+a.Value.String())
		}
		return usualSlogRules(groups, a)
	}})
	for want, err := range map[string]error{
		"seen: denied": deniedLogin{},
		"seen: EOF":    io.EOF,
	} {
		func() {
			defer p.Logger("").Recover("recovered")
			panic(err)
		}()
		if got := c.one(t, p)["error"]; got != want {
			t.Errorf("got the error %s, want %s", got, want)
		}
	}
}
