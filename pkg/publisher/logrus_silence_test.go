package publisher

import (
	"context"
	"testing"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

type contextFormatter struct {
	logrus.Formatter
	got context.Context
}

func (f *contextFormatter) Format(e *logrus.Entry) ([]byte, error) {
	f.got = e.Context
	return f.Formatter.Format(e)
}

// A formatter may compare the context with nil, or assert its type.
func TestLogrusFormatterGetsTheEntrysOwnContext(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, _ := newLogrus()
	p.InstallLogrus(l)
	formatter := &contextFormatter{Formatter: l.Formatter}
	l.SetFormatter(formatter)
	for _, ctx := range []context.Context{nil, t.Context()} {
		l.WithContext(ctx).Info("m")
		testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "m"})
		if formatter.got != ctx {
			t.Errorf("got a context of type %T, want %T", formatter.got, ctx)
		}
	}
}

func TestLogrusLoggerThatSharesOurFormatterLogsOnce(t *testing.T) {
	p, c := newCapture(t, Config{})
	installed, _ := newLogrus()
	p.InstallLogrus(installed)
	l, _ := newLogrus()
	l.SetFormatter(installed.Formatter)
	l.Info("without the hook")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "without the hook"})
	l.AddHook(p.LogrusHook())
	l.Info("with the hook")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "with the hook"})
}
