package publisher

import (
	"fmt"
	"io"
	"log/slog"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/sirupsen/logrus"
	"github.com/sirupsen/logrus/hooks/writer"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/tests/lib/testutil"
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

func TestLogrusHooksSkipEntriesThatGoNowhere(t *testing.T) {
	p, _ := newCapture(t, Config{Levels: "info,etl=debug"})
	l, _ := newLogrus()
	var fired []string
	l.AddHook(hookFunc(func(e *logrus.Entry) { fired = append(fired, e.Message) }))
	p.InstallLogrus(l)
	l.Debug("filtered")
	l.WithField("logger", "etl").Debug("logged")
	if len(fired) != 1 || fired[0] != "logged" {
		t.Errorf("the hook got %q, want only the entry that is logged", fired)
	}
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

type formatFunc func(*logrus.Entry) ([]byte, error)

func (f formatFunc) Format(e *logrus.Entry) ([]byte, error) { return f(e) }

// formatBare writes no level and no key=value pairs.
func formatBare(e *logrus.Entry) ([]byte, error) { return fmt.Appendln(nil, e.Message, e.Data), nil }

func TestLaterLogrusHookSetsTheFormatter(t *testing.T) {
	keepLastDigits := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == "card" {
			return slog.Int64(a.Key, a.Value.Int64()%100)
		}
		return a
	}
	formatters := map[string]func(logrus.Formatter) formatFunc{
		"bare": func(logrus.Formatter) formatFunc { return formatBare },
		"empty": func(logrus.Formatter) formatFunc {
			return func(*logrus.Entry) ([]byte, error) { return nil, nil }
		},
		"wrapping": func(old logrus.Formatter) formatFunc { return old.Format },
		"copying": func(old logrus.Formatter) formatFunc {
			return func(e *logrus.Entry) ([]byte, error) { return old.Format(new(*e)) }
		},
	}
	for name, replace := range formatters {
		t.Run(name, func(t *testing.T) {
			p, c := newCapture(t, Config{ReplaceAttr: keepLastDigits})
			l, _ := newLogrus()
			p.InstallLogrus(l)
			l.AddHook(hookFunc(func(e *logrus.Entry) {
				if e.Level == logrus.ErrorLevel {
					e.Logger.SetFormatter(replace(e.Logger.Formatter))
					fmt.Fprintln(e.Logger.Out, "before the password is masked")
				} else {
					e.Logger.SetOutput(io.Discard) // must not affect the next entry
				}
			}))
			l.AddHook(hookFunc(maskPasswordField))
			for _, logger := range []*logrus.Logger{l, cloneLogrus(l)} {
				for _, level := range []logrus.Level{logrus.InfoLevel, logrus.ErrorLevel, logrus.InfoLevel} {
					logger.WithField("card", 4111).WithField("password", "hunter2").Log(level, "paid")
					want := map[string]any{"level": level.String(), "msg": "paid", "card": "11", "password": "masked"}
					testutil.CheckFields(t, c.one(t, p), want)
				}
			}
		})
	}
}

func TestLaterLogrusHookSetsTheFormatterConcurrently(t *testing.T) {
	const goroutines, each = 8, 200
	var warnings strings.Builder
	p, c := newCapture(t, Config{Diagnostics: diagnostics.Logfmt(&warnings, slog.LevelWarn)})
	l, _ := newLogrus()
	p.InstallLogrus(l)
	l.AddHook(hookFunc(func(e *logrus.Entry) {
		if strings.HasSuffix(e.Message, "0") {
			e.Logger.SetFormatter(formatFunc(formatBare))
		}
		runtime.Gosched()
	}))
	var wg sync.WaitGroup
	for g := range goroutines {
		wg.Go(func() {
			for i := range each {
				l.Info(g*each + i)
			}
		})
	}
	wg.Wait()
	records := c.records(t, p)
	distinct := make(map[any]bool)
	for _, r := range records {
		distinct[r["msg"]] = true
	}
	if want := goroutines * each; len(records) != want || len(distinct) != want {
		t.Errorf("got %d records, %d of them distinct, want %d", len(records), len(distinct), want)
	}
	testutil.Must(t, p.Close(t.Context()))
	if warnings.Len() > 0 {
		t.Errorf("got the warnings %q, want none", &warnings)
	}
}

func TestLogrusHooksMaskWhatALaterHookLogs(t *testing.T) {
	p, c := newCapture(t, Config{Caller: true})
	l, _ := newLogrus()
	l.AddHook(hookFunc(maskPasswordField))
	p.InstallLogrus(l)
	l.AddHook(hookFunc(func(e *logrus.Entry) {
		if e.Level == logrus.ErrorLevel {
			e.Logger.WithField("password", "hunter2").Warn("cannot alert")
		}
	}))
	l.Error("failed")
	got := c.records(t, p)
	if len(got) != 2 {
		t.Fatalf("got the records %v, want 2", got)
	}
	testutil.CheckFields(t, got[0], map[string]any{"level": "warn", "msg": "cannot alert", "password": "masked"})
	checkCallerIsThisFile(t, got[0])
	testutil.CheckFields(t, got[1], map[string]any{"level": "error", "msg": "failed"})
}

func checkCallerIsThisFile(t *testing.T, fields map[string]any) {
	t.Helper()
	if caller := fmt.Sprint(fields["caller"]); !strings.HasPrefix(caller, "publisher/logrus_hooks_test.go:") {
		t.Errorf("got the caller %q, want a line of logrus_hooks_test.go", caller)
	}
}

// The following tests check the guide's advice on the order of hooks.

func TestLaterLogrusHookFindsTheCallSite(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, _ := newLogrus()
	p.InstallLogrus(l)
	l.AddHook(hookFunc(func(e *logrus.Entry) {
		pcs := make([]uintptr, 32)
		frames := runtime.CallersFrames(pcs[:runtime.Callers(3, pcs)]) // above Fire
		frame, _ := frames.Next()
		for strings.Contains(frame.Function, "sirupsen/logrus") {
			frame, _ = frames.Next()
		}
		e.Caller = &frame
	}))
	l.Info("m")
	checkCallerIsThisFile(t, c.one(t, p))
}

func TestEarlierLogrusHookRedirectsTheEntry(t *testing.T) {
	other, out := newLogrus()
	for name, hook := range map[string]hookFunc{
		"logger": func(e *logrus.Entry) { e.Logger = other },
		"formatter and output": func(e *logrus.Entry) {
			e.Logger.SetFormatter(other.Formatter)
			e.Logger.SetOutput(out)
		},
	} {
		t.Run(name, func(t *testing.T) {
			out.Reset()
			p, c := newCapture(t, Config{})
			l, _ := newLogrus()
			l.AddHook(hook)
			p.InstallLogrus(l)
			l.Error("failed")
			testutil.CheckFields(t, c.one(t, p), map[string]any{"level": "error", "msg": "failed"})
			if strings.Count(out.String(), "msg=failed") != 1 {
				t.Errorf("got %q in the hook's output, want the entry once", out)
			}
		})
	}
}

func TestLogrusCallerPrettyfierGetsTheCallSite(t *testing.T) {
	p, c := newCapture(t, Config{Caller: true})
	l, out := newLogrus()
	p.InstallLogrus(l)
	l.SetOutput(out)
	l.SetFormatter(&logrus.TextFormatter{CallerPrettyfier: func(f *runtime.Frame) (string, string) { return "", f.File }})
	l.Info("m")
	checkCallerIsThisFile(t, c.one(t, p))
	if !strings.Contains(out.String(), "logrus_hooks_test.go") {
		t.Errorf("got the output %q, want it to name logrus_hooks_test.go", out)
	}
}

func TestInstalledLogrusCloneKeepsItsLevel(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, out := newLogrus()
	l.AddHook(hookFunc(maskPasswordField))
	p.InstallLogrus(l)
	clone := cloneLogrus(l)
	p.InstallLogrus(clone)
	l.Debug("not let through")
	clone.WithField("password", "hunter2").Debug("handshake")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "handshake", "password": "masked"})
	if out.Len() > 0 {
		t.Errorf("got the output %q, want none", out)
	}
}

// A hook may read an entry in another goroutine, where a write to its map would be fatal.
func TestFormatterDoesNotChangeTheFieldsThatAHookHasKept(t *testing.T) {
	for _, hookIsLater := range []bool{false, true} {
		p, _ := newCapture(t, Config{})
		l, _ := newLogrus()
		l.SetFormatter(formatFunc(func(e *logrus.Entry) ([]byte, error) {
			e.Data["region"] = "eu"
			return new(logrus.JSONFormatter).Format(e)
		}))
		var kept logrus.Fields
		steps := []func(){func() { l.AddHook(hookFunc(func(e *logrus.Entry) { kept = e.Data })) }, func() { p.InstallLogrus(l) }}
		if hookIsLater {
			slices.Reverse(steps)
		}
		for _, step := range steps {
			step()
		}
		l.WithField("rows", 7).Info("loaded")
		if len(kept) != 1 {
			t.Errorf("hook added later: %t; its entry has %v, want only rows", hookIsLater, kept)
		}
	}
}
