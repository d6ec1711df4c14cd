package publisher

import (
	"io"
	"strings"
	"testing"

	"github.com/sirupsen/logrus"
	"github.com/sirupsen/logrus/hooks/writer"
)

// A hookFunc is a hook for all levels.
type hookFunc func(*logrus.Entry)

func (hookFunc) Levels() []logrus.Level { return logrus.AllLevels }

func (f hookFunc) Fire(e *logrus.Entry) error {
	f(e)
	return nil
}

func maskPasswordField(e *logrus.Entry) {
	if _, ok := e.Data["password"]; ok {
		e.Data["password"] = "masked"
	}
}

func cloneLogrus(l *logrus.Logger) *logrus.Logger {
	return &logrus.Logger{Out: l.Out, Formatter: l.Formatter, Hooks: l.Hooks, Level: logrus.DebugLevel}
}

func TestLogrusHooksMaskFilteredEntries(t *testing.T) {
	printers := map[string]func(*logrus.Logger, io.Writer) *logrus.Logger{
		"a clone": func(l *logrus.Logger, _ io.Writer) *logrus.Logger { return cloneLogrus(l) },
		"a later hook": func(l *logrus.Logger, out io.Writer) *logrus.Logger {
			l.AddHook(&writer.Hook{Writer: out, LogLevels: logrus.AllLevels})
			return l
		},
		"a new formatter and output": func(l *logrus.Logger, out io.Writer) *logrus.Logger {
			l.SetFormatter(&logrus.TextFormatter{})
			l.SetOutput(out)
			return l
		},
	}
	for name, printer := range printers {
		t.Run(name, func(t *testing.T) {
			p, c := newCapture(t, Config{Levels: "warn,etl=debug"})
			l, out := newLogrus()
			l.AddHook(hookFunc(maskPasswordField))
			p.InstallLogrus(l)
			printer(l, out).WithField("password", "hunter2").Info("connecting")
			if !strings.HasSuffix(out.String(), "msg=connecting password=masked\n") {
				t.Errorf("got the output %q, want the entry with a masked password", out)
			}
			if got := c.records(t, p); len(got) > 0 {
				t.Errorf("got the records %v, want none below warn", got)
			}
		})
	}
}
