package publisher

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func newLogrus() (*logrus.Logger, *bytes.Buffer) {
	var out bytes.Buffer
	l := logrus.New()
	l.Out = &out
	return l, &out
}

func TestLogrusLevels(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, out := newLogrus()
	l.SetLevel(logrus.TraceLevel)
	l.ExitFunc = func(int) {}
	fatal := l.Fatal // it returns, because ExitFunc does nothing
	p.InstallLogrus(l)
	l.Trace("m")
	l.Debug("m")
	l.Info("m")
	l.Print("m")
	l.Warn("m")
	l.Error("m")
	fatal("m")
	func() {
		defer func() { _ = recover() }()
		l.Panic("m")
	}()
	var got []any
	for _, r := range c.records(t, p) {
		got = append(got, r["level"])
	}
	want := []any{"trace", "debug", "info", "info", "warn", "error", "fatal", "panic"}
	if !slices.Equal(got, want) {
		t.Errorf("levels %v, want %v", got, want)
	}
	if out.Len() > 0 {
		t.Errorf("the logger's own output is %q, want none", out)
	}
}

type celsius float64

func (c celsius) String() string { return fmt.Sprintf("%.1f degrees", float64(c)) }

type point struct {
	X, Y int
	Tag  string `json:"tag,omitempty"`
}

type panickingMarshaler struct{}

func (*panickingMarshaler) MarshalJSON() ([]byte, error) { panic("boom") }

func TestLogrusFields(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, _ := newLogrus()
	p.InstallLogrus(l)
	at := time.Date(2026, 11, 21, 10, 0, 0, 5, time.FixedZone("", 3600))
	l.WithFields(logrus.Fields{
		"s": "x\ny", "i": -7, "u": uint8(8), "f": 2.5, "b": true, "n": nil,
		"d": time.Second, "t": at, "p": point{1, 2, ""}, "m": map[string]int{"a": 1},
		"l": []string{"a"}, "c": celsius(21), "bytes": []byte("raw"), "cause": errors.New("inner"),
		"level": "mine", "seq": 9, "explosive": &panickingMarshaler{}, "nil error": error(nil), "": "no name",
	}).WithError(fmt.Errorf("outer: %w", io.ErrUnexpectedEOF)).WithTime(at).Infof("%d rows", 120)
	r := c.one(t, p)
	testutil.CheckFields(t, r, map[string]any{
		"time": "2026-11-21T09:00:00.000000005Z", "level": "info", "msg": "120 rows", "logger": "",
		"s": "x\ny", "i": "-7", "u": "8", "f": "2.5", "b": true, "d": "1",
		"t": "2026-11-21T10:00:00.000000005+01:00", "cause": "inner",
		"error": "outer: unexpected EOF", "fields.level": "mine", "fields.seq": "9", "": "no name",
		"app": "etl", "worker": "w1",
	})
	if m, ok := r["p"].(map[string]any); !ok || fmt.Sprintf("%v %v", m["X"], m["Y"]) != "1 2" {
		t.Errorf("a struct became %v, want a map with X=1 and Y=2", r["p"])
	}
	if v, ok := r["n"]; !ok || v != nil {
		t.Errorf("nil became %v (present: %v), want a null field", v, ok)
	}
	if s := fmt.Sprint(r["explosive"]); !strings.Contains(s, "boom") {
		t.Errorf(`a panicking MarshalJSON became %q, want "boom" in it`, s)
	}
}

func TestLogrusFieldsAreInTheOrderOfTheirKeys(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, _ := newLogrus()
	p.InstallLogrus(l)
	for range 10 {
		l.WithFields(logrus.Fields{"d": 1, "a": 1, "c": 1, "b": 1, "e": 1}).Info("m")
	}
	p.Flush(context.Background())
	for _, line := range c.lines {
		if !bytes.Contains(line, []byte(`"a":1,"b":1,"c":1,"d":1,"e":1`)) {
			t.Fatalf("got %s, want the fields a to e in order, each 1", line)
		}
	}
}

func TestLogrusCustomErrorKey(t *testing.T) {
	was := logrus.ErrorKey
	logrus.ErrorKey = "err"
	defer func() { logrus.ErrorKey = was }()
	p, c := newCapture(t, Config{})
	l, _ := newLogrus()
	p.InstallLogrus(l)
	l.WithError(io.EOF).Error("m")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"error": "EOF", "err": nil})
}

func TestLogrusCaller(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, _ := newLogrus()
	p.InstallLogrus(l)
	l.Info("m")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"caller": nil})
	l.SetReportCaller(true)
	l.WithField("k", 1).Info("m")
	if s, _ := c.one(t, p)["caller"].(string); !strings.HasPrefix(s, "publisher/logrus_test.go:") {
		t.Errorf("caller is %q, want a line of publisher/logrus_test.go", s)
	}
}

// logrus logs the lines of a Writer in a goroutine of its own, whose stack has no frame of the program.
func TestLogrusWriterHasNoCaller(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, _ := newLogrus()
	l.SetReportCaller(true)
	l.AddHook(p.LogrusHook())
	logged := make(chan struct{})
	l.AddHook(&otherHook{fire: func(*logrus.Entry) error {
		close(logged)
		return nil
	}})
	w := l.Writer()
	defer w.Close()
	testutil.Value(w.Write([]byte("line\n")))
	<-logged
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "line", "caller": nil})
}

func TestInstallLogrusTwice(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, _ := newLogrus()
	p.InstallLogrus(l)
	p.InstallLogrus(l)
	l.SetLevel(logrus.DebugLevel)
	p.InstallLogrus(l)
	l.Debug("once")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "once"})

	byHand, _ := newLogrus()
	byHand.AddHook(p.LogrusHook())
	p.InstallLogrus(byHand)
	byHand.Info("once")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "once"})

	later, d := newCapture(t, Config{})
	later.InstallLogrus(l)
	l.Info("once")
	testutil.CheckFields(t, d.one(t, later), map[string]any{"msg": "once"})
	if got := c.records(t, p); len(got) > 0 {
		t.Errorf("the earlier publisher gets %v, want no records", got)
	}
}

func TestLogrusDerivedLoggers(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, _ := newLogrus()
	p.InstallLogrus(l)
	derived := &logrus.Logger{Out: l.Out, Hooks: l.Hooks, Formatter: l.Formatter, Level: logrus.InfoLevel}
	derived.WithField("k", "v").WithField("logger", "a.b").Info("m")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"k": "v", "logger": "a.b", "fields.logger": nil})
	l.WithField("logger", 7).Info("m")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"logger": "", "fields.logger": "7"})
}

// A countingFormatter counts its calls.
type countingFormatter struct {
	logrus.TextFormatter
	n int
}

func (f *countingFormatter) Format(e *logrus.Entry) ([]byte, error) {
	f.n++
	return f.TextFormatter.Format(e)
}

func TestLogrusOutput(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, out := newLogrus()
	f := &countingFormatter{}
	l.SetFormatter(f)
	l.AddHook(p.LogrusHook())
	l.Info("kept")
	if !strings.Contains(out.String(), "kept") || f.n != 1 {
		t.Errorf(`the hook alone: output %q, formatted %d times; want "kept", formatted once`, out, f.n)
	}
	p.InstallLogrus(l)
	out.Reset()
	l.Info("silent")
	if out.Len() > 0 || f.n != 2 {
		t.Errorf("got output %q, formatted %d times; want no output, and one more call for the masks", out, f.n)
	}
	if got := c.records(t, p); len(got) != 2 {
		t.Errorf("got records %v, want 2", got)
	}
}

// An otherHook simulates a third-party hook.
type otherHook struct {
	fire func(*logrus.Entry) error
	n    int
}

func (h *otherHook) Levels() []logrus.Level { return logrus.AllLevels[:5] }

func (h *otherHook) Fire(e *logrus.Entry) error {
	h.n++
	if h.fire == nil {
		return nil
	}
	return h.fire(e)
}

func TestLogrusKeepsThirdPartyHooks(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, out := newLogrus()
	var text string
	adds := &otherHook{fire: func(e *logrus.Entry) error {
		e.Data["host"] = "h1"
		var err error
		text, err = e.String() // as logrus's syslog hook does
		return err
	}}
	after := &otherHook{}
	l.AddHook(adds)
	p.InstallLogrus(l)
	l.AddHook(after)
	l.Info("m")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"host": "h1"})
	if adds.n != 1 || after.n != 1 {
		t.Errorf("the hooks of others were called %d and %d times, want once each", adds.n, after.n)
	}
	if !strings.Contains(text, "msg=m") || out.Len() > 0 {
		t.Errorf("a hook gets %q as the entry's text, and the output %q; want msg=m in the text and no output",
			text, out)
	}
	l.Trace("not enabled")
	l.SetLevel(logrus.TraceLevel)
	l.Debug("not a level of theirs")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "not a level of theirs"})
}

func TestLogrusHookThatFailsLosesNoRecord(t *testing.T) {
	p, c := newCapture(t, Config{})
	l, _ := newLogrus()
	first := &otherHook{fire: func(*logrus.Entry) error { return errors.New("server is away") }}
	second, third := &otherHook{}, &otherHook{}
	l.AddHook(first)
	l.AddHook(second)
	p.InstallLogrus(l)
	l.AddHook(third)
	l.Info("m")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "m"})
	if first.n != 1 || second.n != 0 || third.n != 0 {
		t.Errorf("a failing hook ends the hooks after it, as logrus does: called %d, %d, %d times; want 1, 0, 0",
			first.n, second.n, third.n)
	}
}

func TestLogrusHookNeverFails(t *testing.T) {
	p, _ := newCapture(t, Config{})
	p.Close(context.Background())
	e := logrus.NewEntry(logrus.New())
	e.Level, e.Message = logrus.FatalLevel, "after Close"
	for _, h := range chainHooks(nil, &logrusHook{pub: p})[logrus.FatalLevel] {
		if err := h.Fire(e); err != nil {
			t.Error(err)
		}
	}
}

func TestLogrusFatalAndPanicFlushBeforeExit(t *testing.T) {
	for name, log := range map[string]func(l *logrus.Logger){
		"Fatal": func(l *logrus.Logger) { l.Fatal("last words") },
		"Panic": func(l *logrus.Logger) { l.Panic("last words") },
	} {
		t.Run(name, func(t *testing.T) {
			p, c := newCapture(t, Config{})
			l := logrus.New()
			p.InstallLogrus(l)
			delivered := -1
			l.ExitFunc = func(int) { delivered = len(c.received(t)) }
			c.hold(50 * time.Millisecond)
			func() {
				defer func() {
					if recover() != nil {
						delivered = len(c.received(t))
					}
				}()
				log(l)
			}()
			if delivered != 1 {
				t.Errorf("got %d records delivered when the process would end, want 1", delivered)
			}
		})
	}
}

func TestLogrusLoggerFieldSelectsLevel(t *testing.T) {
	p, c := newCapture(t, Config{Levels: "info,etl.load=debug"})
	l, _ := newLogrus()
	other := &otherHook{}
	l.AddHook(other)
	p.InstallLogrus(l)
	load, store := l.WithField("logger", "etl.load"), l.WithField("logger", "etl.store")
	load.Debug("a")
	store.Debug("not let through")
	l.Debug("not let through")
	store.WithField("k", 1).Info("b")
	got := c.records(t, p)
	if len(got) != 2 || other.n != 1 { // its lowest level is info
		t.Fatalf("got %d records for the other hook; records: %v; want 1 for the hook and 2 records", other.n, got)
	}
	testutil.CheckFields(t, got[0], map[string]any{"logger": "etl.load", "msg": "a", "fields.logger": nil})
	testutil.CheckFields(t, got[1], map[string]any{"logger": "etl.store", "msg": "b", "k": "1"})

	p.SetLevel("etl", record.Trace)
	store.Trace("c")
	p.SetLevel("etl.store", record.Error)
	store.Warn("not let through")
	testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "c", "level": "trace"})
}

func TestLogrusLevelAndPublisherLevel(t *testing.T) {
	t.Run("not set: the logger's own counts", func(t *testing.T) {
		p, c := newCapture(t, Config{})
		l, _ := newLogrus()
		l.SetLevel(logrus.DebugLevel)
		p.InstallLogrus(l)
		l.Debug("a")
		c.one(t, p)
		l.SetLevel(logrus.WarnLevel)
		l.Info("not let through")
		p.SetLevel("etl", record.Trace)
		l.Info("not let through")
		l.WithField("logger", "etl").Trace("b")
		testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "b"})
		l.SetLevel(logrus.InfoLevel)
		l.Info("c")
		testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "c"})
		p.SetLevel("etl", 0)
		if l.GetLevel() != logrus.InfoLevel {
			t.Errorf("the logger's level is %v, want info", l.GetLevel())
		}
	})
	t.Run("set: it counts", func(t *testing.T) {
		p, c := newCapture(t, Config{Levels: "debug,noisy=error"})
		l, _ := newLogrus()
		l.SetLevel(logrus.WarnLevel)
		p.InstallLogrus(l)
		l.Debug("a")
		l.WithField("logger", "noisy.one").Warn("not let through")
		testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "a"})
		p.SetLevel("", record.Error)
		l.Warn("not let through")
		l.Error("b")
		testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "b"})
		p.SetLevel("", 0)
		l.Info("not let through")
		l.Warn("its own again")
		testutil.CheckFields(t, c.one(t, p), map[string]any{"msg": "its own again"})
	})
}

func TestLogrusConcurrent(t *testing.T) {
	const goroutines, each = 8, 200
	p, c := newCapture(t, Config{})
	l, _ := newLogrus()
	var wg sync.WaitGroup
	start := make(chan struct{})
	for g := range goroutines {
		wg.Go(func() {
			<-start
			e := l.WithField("g", g)
			for i := range each {
				e.WithField("i", i).Info("m")
				if i%50 == 0 {
					p.InstallLogrus(l)
				}
			}
		})
	}
	p.InstallLogrus(l)
	close(start)
	wg.Wait()
	next := make(map[string]int)
	for _, r := range c.records(t, p) {
		g := fmt.Sprint(r["g"])
		if fmt.Sprint(r["i"]) != fmt.Sprint(next[g]) {
			t.Fatalf("goroutine %s: record %v, want %d", g, r["i"], next[g])
		}
		next[g]++
	}
	for g, n := range next {
		if n != each {
			t.Errorf("goroutine %s: %d records, want %d", g, n, each)
		}
	}
	if len(next) != goroutines {
		t.Errorf("got records of %d goroutines, want %v", len(next), goroutines)
	}
}
