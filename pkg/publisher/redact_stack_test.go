package publisher

import (
	"fmt"
	"log/slog"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// checkOnlySecretIsHidden checks a record whose text had user=ada and a secret. key is where that text has gone.
func checkOnlySecretIsHidden(t *testing.T, r map[string]any, key string) {
	t.Helper()
	text, _ := r[key].(string)
	if !strings.Contains(text, "ada") || !strings.Contains(text, "***") || strings.Contains(fmt.Sprint(r), "SECRET") {
		t.Errorf("got %v, want no secret, and the user and a mask in %s", r, key)
	}
}

func TestTextThatBecomesErrorOrStackIsRedacted(t *testing.T) {
	p, c := newCapture(t, Config{ReplaceAttr: maskByKeyAndPattern})
	for _, secret := range []string{"password=SECRET", `"password": "SECRET"`, "authorization=Bearer SECRET"} {
		for _, name := range []string{"slog", "Writer"} {
			stdLoggers(p)[name].Print("ERROR: cannot connect\n  user=ada\n  " + secret)
			checkOnlySecretIsHidden(t, c.one(t, p), "stack")

			stdLoggers(p)[name].Printf("recovered from login user=ada %s\n%s", secret, debug.Stack())
			checkOnlySecretIsHidden(t, c.one(t, p), "error")
		}
		for key, text := range map[string]string{
			"stack": "ERROR cannot connect\n  user=ada\n  " + secret,
			"error": "Traceback (most recent call last):\n  File \"a.py\", line 3, in f\nValueError: user=ada " + secret,
		} {
			testutil.Must(t, p.Lines(t.Context(), strings.NewReader(text), LineOptions{}))
			checkOnlySecretIsHidden(t, c.one(t, p), key)
		}
	}
}

func TestMaskedPairDoesNotSpoilPatternForErrorsAlone(t *testing.T) {
	p, c := newCapture(t, Config{ReplaceAttr: func(groups []string, a slog.Attr) slog.Attr {
		if a.Key == slog.MessageKey {
			return a
		}
		return maskByKeyAndPattern(groups, a)
	}})
	fmt.Fprintln(p.Writer(LineOptions{}), `{"msg":"failed","error":"user=ada authorization=Bearer SECRET"}`)
	checkOnlySecretIsHidden(t, c.one(t, p), "error")
}

func TestErrorOfStructuredCallHasNoFields(t *testing.T) {
	p, c := newCapture(t, Config{ReplaceAttr: maskByKeyAndPattern})
	slog.New(p.SlogHandler()).Error("failed", "error", "usage: password=NEW")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"error": "usage: password=NEW"})
}
