package publisher

import (
	"context"
	"strings"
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
	l.AddHook(p.LogrusHook())
	l.Info("with the hook")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "with the hook"})
}

func TestLogrusLoggerThatBorrowsOurFormatterPrintsAsAlone(t *testing.T) {
	for _, borrowsOutput := range []bool{false, true} {
		run := func(install func(*logrus.Logger)) (first *logrus.Logger, printed [2]string) {
			var firstOut, secondOut strings.Builder
			first = logrus.New()
			first.SetOutput(&firstOut)
			first.SetFormatter(&logrus.JSONFormatter{DisableTimestamp: true})
			install(first)
			install(first)
			second := logrus.New()
			second.SetFormatter(first.Formatter)
			second.SetOutput(&secondOut)
			if borrowsOutput {
				second.SetOutput(first.Out)
			}
			second.WithField("password", "s3cret").Info("not masked")
			return first, [2]string{firstOut.String(), secondOut.String()}
		}
		p, c := newCapture(t, Config{})
		_, want := run(func(*logrus.Logger) {})
		installed, got := run(p.InstallLogrus)
		if got != want {
			t.Errorf("got the outputs %q, want %q", got, want)
		}
		installed.ReplaceHooks(logrus.LevelHooks{})
		installed.Info("the only record")
		testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "the only record"})
	}
}
