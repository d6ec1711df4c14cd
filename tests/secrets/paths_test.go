//go:build unix

package secrets

import (
	"context"
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/logtest"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func newLogrus(f logrus.Formatter) *logrus.Logger {
	l := logrus.New()
	l.SetOutput(io.Discard)
	l.SetFormatter(f)
	return l
}

// stockOutput returns what the text and JSON forms of slog and logrus show of v.
func stockOutput(v any) string {
	var out strings.Builder
	slog.New(slog.NewTextHandler(&out, nil)).Info("", "v", v)
	slog.New(slog.NewJSONHandler(&out, nil)).Info("", "v", v)
	for _, f := range []logrus.Formatter{new(logrus.TextFormatter), new(logrus.JSONFormatter)} {
		line, _ := f.Format(logrus.WithField("v", v)) // a refused value shows nothing
		out.Write(line)
	}
	return out.String()
}

// storedByPath logs v in each way, and returns the records by the name of that way.
func storedByPath(t *testing.T, v any) map[string]string {
	logs := logtest.New(t)
	pub := logs.Publisher()
	logger := slog.New(pub.SlogHandler())
	logger.Info("slog", "v", v)
	logger.With("v", v).Info("With")
	pub.Logger("").Info("native", slog.Any("v", v))
	testutil.Must(t, publisher.Do(t.Context(), func(ctx context.Context) error {
		logger.InfoContext(ctx, "task")
		return nil
	}, "v", v))
	for form, f := range map[string]logrus.Formatter{"text": new(logrus.TextFormatter), "JSON": new(logrus.JSONFormatter)} {
		installed, hooked := newLogrus(f), newLogrus(f)
		pub.InstallLogrus(installed)
		installed.WithField("v", v).Info("InstallLogrus, " + form)
		hooked.AddHook(pub.LogrusHook())
		hooked.WithField("v", v).Info("LogrusHook, " + form)
	}
	stored := map[string]string{}
	for _, r := range logs.Records() {
		stored[r.Msg] = string(r.Line)
	}
	if len(stored) != 8 {
		t.Fatalf("got %d records, want 8: %v", len(stored), stored)
	}
	return stored
}

// A sample is a value that holds a secret and some harmless text.
type sample struct {
	value            any
	secret, harmless string
}

func (s sample) checkHidden(t *testing.T) {
	t.Helper()
	for path, line := range storedByPath(t, s.value) {
		if strings.Contains(line, s.secret) || !strings.Contains(line, s.harmless) {
			t.Errorf("%s: got %s, want %s without %s", path, line, s.harmless, s.secret)
		}
	}
}
