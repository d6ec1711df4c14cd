package publisher

import (
	"context"
	"fmt"
	"io"
	"log"
	"slices"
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

func TestTextWrittenToLogrusOutputIsLogged(t *testing.T) {
	for name, change := range map[string]func(*logrus.Logger){
		"as installed":    func(*logrus.Logger) {},
		"later formatter": func(l *logrus.Logger) { l.SetFormatter(&logrus.JSONFormatter{}) },
		"later formatter and wrapped output": func(l *logrus.Logger) {
			l.SetFormatter(&logrus.JSONFormatter{})
			l.SetOutput(io.MultiWriter(io.MultiWriter(l.Out), io.Discard))
		},
	} {
		t.Run(name, func(t *testing.T) {
			p, c := newCapture(t, Config{})
			l, _ := newLogrus()
			p.InstallLogrus(l)
			change(l)
			l.Warn("entry")
			log.New(l.Out, "", 0).Print("package log")
			func() {
				defer func() { _ = recover() }()
				log.New(l.Out, "", 0).Panic("gave up")
			}()
			fmt.Fprint(l.Out, "in ")
			fmt.Fprint(l.Out, "pieces\nno newline")
			testutil.Must(t, p.Close(t.Context()))
			want := []string{"warn entry", "info package log", "panic gave up", "info in pieces", "info no newline"}
			if got := levelsAndMessages(c.received(t)); !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func levelsAndMessages(records []map[string]any) (all []string) {
	for _, r := range records {
		all = append(all, fmt.Sprint(r["level"], " ", r["msg"]))
	}
	return all
}

func TestLogrusLoggerThatSharesOurOutputLogsOnce(t *testing.T) {
	p, c := newCapture(t, Config{})
	installed, _ := newLogrus()
	p.InstallLogrus(installed)
	l := logrus.New()
	l.SetOutput(installed.Out)
	l.SetFormatter(&logrus.JSONFormatter{})
	l.WithField("table", "orders").Warn("only the output")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"level": "warn", "msg": "only the output", "table": "orders"})
	l.ReplaceHooks(installed.Hooks)
	l.Warn("the hooks too")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "the hooks too"})
}
