package publisher

import (
	"log"
	"log/slog"
	"strings"
	"testing"
	"time"
)

func TestHarmlessTextIsNotLoggedAsError(t *testing.T) {
	levels := map[string][]string{
		"info": {
			"err: <nil>", "ERROR: <nil>", "error: <nil>, rows: 3", "err: <nil> after 3 tries", "load.go:12: err: <nil>", "[db] err: <nil>",
			"error: 0.0132", "Error: -1.5e-07", "error: 3.2%", "error: 12ms", "error: NaN", "train: error: 0.0132 after 10 epochs",
			"meanError: 0.25", "error: 3 loss: 0.2", "error: 3 loss=0.2", "warning: 0.75", "fail: 0.5",
			"alert: sent to 3 subscribers", "Critical: path has 12 tasks", "mail: Alert: sent", "emergency: contact saved",
		},
		"warn": {"warning: 0.5 GB left", "[WARN] err: <nil>"},
		"error": {
			"err: EOF", "error: 404 Not Found", "error: 3 of 5 uploads failed", "error: 10.0.0.1:80 is down", "error: 12:3: no such name",
			"error: nil pointer dereference", "ERROR: 2.5 is no port", "[ERROR] err: <nil>", "[ERROR] alert: not sent", "error: alert: not sent",
			// The call returns.
			"FATAL: no config", "CRITICAL: disk full", "[critical] disk full", "panic: <nil>", "FATAL: no config\n  in /etc",
		},
	}
	for _, cfg := range []Config{{}, {ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr { return a }}} {
		p, c := newCapture(t, cfg)
		for name, l := range stdLoggers(p) {
			for level, texts := range levels {
				for _, text := range texts {
					l.Print(text)
					first, _, _ := strings.Cut(text, "\n")
					if r := c.one(t, p); r["level"] != level || !strings.HasSuffix(r["msg"].(string), first) {
						t.Errorf("%s: %q gives %v, want %s", name, text, r, level)
					}
				}
			}
		}
	}
}

// os.Exit may follow such a call.
func TestFatalTextIsDeliveredBeforeTheCallReturns(t *testing.T) {
	p, c := newCapture(t, Config{})
	c.hold(50 * time.Millisecond)
	log.New(p.Writer(LineOptions{}), "", log.LstdFlags).Print("FATAL: no config")
	if got := c.received(t); len(got) != 1 || got[0]["level"] != "error" {
		t.Errorf("got %v, want 1 record at level error", got)
	}
}
