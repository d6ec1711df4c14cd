package publisher

import (
	"fmt"
	"log"
	"log/slog"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// usualSlogRules are typical of a ReplaceAttr that was written for one of slog's handlers.
func usualSlogRules(_ []string, a slog.Attr) slog.Attr {
	switch a.Key {
	case slog.TimeKey:
		return slog.Attr{}
	case slog.LevelKey:
		return slog.String("severity", a.Value.Any().(slog.Level).String())
	case slog.SourceKey:
		return slog.String(a.Key, filepath.Base(a.Value.Any().(*slog.Source).File))
	case slog.MessageKey:
		a.Key = "message"
	case "password":
		return slog.String(a.Key, "***")
	case "card":
		return slog.Int64(a.Key, a.Value.Int64()%100)
	}
	return a
}

func TestReplaceAttrSeesFieldsInStdlogText(t *testing.T) {
	p, c := newCapture(t, Config{ReplaceAttr: usualSlogRules})
	l := stdLoggers(p)["slog"]
	for text, want := range map[string]string{
		"login password=s3cret user=ada":     "login password=*** user=ada",
		`login db.password="two words"`:      "login db.password=***",
		`got {"password":"s3cret"}`:          `got {"password":"***"}`,
		"paid card=4111 today":               "paid card=(redacted) today",
		"gzip level=9 time=3ms source=a.txt": "gzip level=9 time=3ms source=a.txt",
		`got {"msg": "hi", "level": 9}`:      `got {"msg": "hi", "level": 9}`,
	} {
		l.Print(text)
		testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": want})
	}
	for _, text := range []string{"[ERROR] no login\n  password=s3cret", "panic: password=s3cret\n\n" + string(debug.Stack())} {
		l.Print(text)
		if r := c.one(t, p); r["stack"] == nil || strings.Contains(fmt.Sprint(r), "s3cret") {
			t.Errorf("got %v, want a stack and no password", r)
		}
	}

	slog.New(p.SlogHandler()).Info("usage: password=NEW") // the message of a structured call has no fields
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "usage: password=NEW"})
	stdLoggers(p)["Writer"].Print("paid time=3ms card=4111 today")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "paid  card=(redacted) today"})
}

var builtinSlog = slog.Default()

func TestBuiltinSlogLoggerKeepsItsLevels(t *testing.T) {
	p, c := newCapture(t, Config{Levels: "warn", ReplaceAttr: usualSlogRules})
	defer log.SetPrefix(log.Prefix())
	defer log.SetFlags(log.Flags())
	defer log.SetOutput(log.Writer())
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(p.SlogHandler()))

	l := builtinSlog.With("password", "s3cret")
	levels := map[slog.Level]string{slog.LevelWarn: "warn", slog.LevelError: "error", slog.LevelError + 2: "error"}
	for prefix, flags := range map[string]int{"": 0, "INFO ": log.LstdFlags | log.Lshortfile, "[db]": log.Ltime | log.Lmsgprefix} {
		log.SetPrefix(prefix)
		log.SetFlags(flags)
		for _, msg := range []string{"no rows", "500", "", "ERROR or not"} {
			l.Info(msg) // filtered
			for level, want := range levels {
				l.Log(t.Context(), level, msg)
				if r := c.one(t, p); r["level"] != want || !strings.HasSuffix(r["msg"].(string), msg+" password=***") {
					t.Errorf("prefix %q, message %q: got %v, want level %s and no password", prefix, msg, r, want)
				}
			}
		}
	}
}
