package collector

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/internal/handler/handlerurl"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestUserHandlers(t *testing.T) {
	diagnostics := &testutil.Buffer{}
	got := make([]testutil.Buffer, 4)
	handle := func(i int, end func() error) func(Lines) error {
		return func(records Lines) error { got[i].Write(records); return end() }
	}
	good := func() error { return nil }
	no := errors.New("no")
	r := newRigWith(t, Config{
		Dir: t.TempDir(), Handlers: []string{"json://DIR/app.jsonl"}, Diagnostics: slog.New(slog.NewTextHandler(diagnostics, nil)),
		Extra: []UserHandler{
			{Name: "all", Handle: handle(0, good)},
			{Name: "warnings", Filter: record.Filter{Level: record.Warn, Workers: []string{"w1"}}, Handle: handle(1, good)},
			{Name: "panics", Handle: handle(2, func() error { panic("no") })},
			{Name: "fails", Handle: handle(3, func() error { return no })},
		},
	})
	p := newPublisher("etl", "w1")
	p.log(2, record.Info, "l", "m")
	p.log(2, record.Error, "l", "m")
	for i := uint64(1); i <= 4; i++ {
		r.enqueue(p, i, i)
		r.commitNext()
	}
	all := p.text(1, 2, 3, 4)
	if got := r.acks(); len(got) != 4 || linesOfRun(r.read("app.jsonl"), p.id.Run) != all {
		t.Errorf("got answers %+v, want 4, and every record in the file:\n%s", got, r.read("app.jsonl"))
	}
	testutil.Must(t, r.router.close(t.Context()))
	s := r.stats().Handlers[1:]
	for i, want := range []string{all, p.text(3, 4), all, all} {
		if linesOfRun(got[i].String(), p.id.Run) != want || s[i].Errors != []uint64{0, 0, 4, 4}[i] || s[i].Records != uint64(strings.Count(got[i].String(), "\n")) {
			t.Errorf("got %+v and:\n%s\nwant %v errors, each line counted, and:\n%v",
				s[i], got[i].String(), []uint64{0, 0, 4, 4}[i], want)
		}
	}
	// The failure is logged once, not with every call.
	if n := strings.Count(diagnostics.String(), `"log handler failed"`); n != 2 {
		t.Errorf("got diagnostics:\n%s\nwant \"log handler failed\" twice", diagnostics)
	}
}

type formatFunc func(e *logrus.Entry) ([]byte, error)

func (f formatFunc) Format(e *logrus.Entry) ([]byte, error) { return f(e) }

func TestCustomFormattersLoseNoRecord(t *testing.T) {
	formats := map[string]logrus.Formatter{
		"lj":    &logrus.JSONFormatter{},
		"panic": formatFunc(func(e *logrus.Entry) ([]byte, error) { panic(e) }),
		"fail":  formatFunc(func(*logrus.Entry) ([]byte, error) { return nil, errors.New("no") }),
		"short": formatFunc(func(e *logrus.Entry) ([]byte, error) { return []byte(e.Level.String() + " " + e.Message), nil }),
		"none":  formatFunc(func(*logrus.Entry) ([]byte, error) { return nil, nil }),
	}
	var urls []string
	for name := range formats {
		urls = append(urls, fmt.Sprintf("file://DIR/%s.log?format=%s", name, name))
	}
	r := newRigWith(t, Config{Dir: t.TempDir(), Handlers: append(urls, "file://DIR/text.log"), Formats: formats})
	p := newPublisher("etl", "w1")
	p.log(2, record.Warn, "a.b", "hello")
	r.enqueue(p, 1, 2)
	r.commitNext()
	text := r.read("text.log")
	if strings.Count(text, "\n") != 2 {
		t.Errorf("text: got %q, want 2 lines", text)
	}
	// Whatever a formatter does, no record is missing.
	if r.read("panic.log") != text || r.read("fail.log") != text {
		t.Errorf("got %q in panic.log and %q in fail.log, want %q in both",
			r.read("panic.log"), r.read("fail.log"), text)
	}
	if got := r.read("short.log"); got != "warning hello 1\nwarning hello 2\n" {
		t.Errorf("short: got %q, want %q", got, "warning hello 1\nwarning hello 2\n")
	}
	if got := r.read("none.log"); got != "" {
		t.Errorf("none: got %q, want an empty file", got)
	}
	var e struct {
		Level, Msg, Logger, App, Worker, Time string
		Seq                                   int
	}
	line, _, _ := bytes.Cut([]byte(r.read("lj.log")), newline)
	if err := json.Unmarshal(line, &e); err != nil || e.Level != "warning" || e.Msg != "hello 1" || e.Logger != "a.b" || e.Worker != "w1" || e.Seq != 1 || e.Time != "2026-11-21T10:00:00Z" {
		t.Errorf(`logrus JSON: got %v, %+v in %s; want the warning "hello 1" of logger a.b, worker w1, seq 1, `+
			"at 2026-11-21T10:00:00Z",
			err, e, line)
	}
	failed := uint64(0)
	for _, h := range r.stats().Handlers {
		failed += h.Errors
	}
	if failed != 4 {
		t.Errorf("got %d failures, want 4", failed)
	}
}

func TestHandlerThatFallsBehindIsReported(t *testing.T) {
	dir := t.TempDir()
	diagnostics := &testutil.Buffer{}
	release := make(chan struct{})
	server := startServer(t)
	handled := 0
	c := server.start(t, Config{
		Dir: dir, Handlers: []string{"json://" + dir + "/app.jsonl"}, Diagnostics: slog.New(slog.NewTextHandler(diagnostics, nil)),
		Extra: []UserHandler{
			{Name: "fast", Handle: func(Lines) error { return nil }},
			{Name: "db", Queue: 2000, Filter: record.Filter{Loggers: []string{"load"}}, Handle: func(records Lines) error {
				<-release
				handled += bytes.Count(records, newline)
				return nil
			}},
		},
	})
	const total = 100
	for range total {
		if _, err := server.nc.Request("logs.etl.w1", []byte(`{"logger":"load","msg":"row"}`), testutil.Timeout); err != nil {
			t.Fatal(err)
		}
	}
	if n := strings.Count(diagnostics.String(), msgHandlerBehind); n != 1 {
		t.Errorf("got %d warnings while the handler is blocked, want 1:\n%s", n, diagnostics)
	}
	close(release)
	closeNow(t, c)
	r := &rig{t: t, logDir: dir}
	r.expectRecords(msgHandlerBehind, 1)
	r.expectRecords(msgHandlerSkipped, 1)
	if want := fmt.Sprintf(`"logbraid_handler":"db","logbraid_skipped":%d,`, total-handled); !strings.Contains(r.read("app.jsonl"), want) {
		t.Errorf("want %s in the log, but it is missing", want)
	}
	if want := fmt.Sprintf("skipped=%d about=db\n", total-handled); strings.Count(diagnostics.String(), want) != 1 || strings.Contains(diagnostics.String(), "fast") {
		t.Errorf("want %q once:\n%s", want, diagnostics)
	}
}

func TestFormattersGetExactNumbers(t *testing.T) {
	r := testutil.Value(record.Parse([]byte(`{"time":"2026-11-21T10:00:00.000000000Z","level":"info","logger":"","msg":"m",` +
		`"rows":12345678,"id":18446744073709551615,"big":123456789012345678901234,"took":0.25,"in":{"l":[1790000000000000007]}}`)))
	out, err := formatLogrus(&logrus.TextFormatter{}, r, false)
	for _, want := range []string{"rows=12345678", "id=18446744073709551615", "big=123456789012345678901234", "took=0.25", "[1790000000000000007]"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("want %s in the output, got %q, %v", want, out, err)
		}
	}
}

type wrappingFormatter struct{ logrus.Formatter }

func TestFormattersGetTheCaller(t *testing.T) {
	own := formatFunc(func(e *logrus.Entry) ([]byte, error) {
		if e.Caller == nil {
			return []byte("none"), nil
		}
		return fmt.Appendf(nil, "%s %d %s", e.Caller.File, e.Caller.Line, e.Data["caller"]), nil
	})
	wrapper := wrappingFormatter{&logrus.TextFormatter{DisableTimestamp: true}}
	for _, tt := range []struct {
		formatter logrus.Formatter
		caller    string
		want      string
	}{
		{own, "etl/load.go:88", "etl/load.go 88 etl/load.go:88"},
		{own, "C:/load.go", "C:/load.go 0 C:/load.go"},
		{own, "", "none"},
		{wrappingFormatter{own}, "a.go:1", "a.go 1 a.go:1"},
		{wrapper, "a.go:1", `level=info msg=m caller="a.go:1" seq=0`},
		{&wrappingFormatter{wrapper}, "a.go:1", `level=info msg=m caller="a.go:1" seq=0`},
		{&logrus.TextFormatter{DisableTimestamp: true}, "a.go:1", `level=info msg=m caller="a.go:1" seq=0`},
		{&logrus.JSONFormatter{DisableTimestamp: true}, "a.go:1", `{"caller":"a.go:1","level":"info","msg":"m","seq":0}`},
	} {
		const line = `{"time":"2026-11-21T10:00:00.000000000Z","level":"info","logger":"","msg":"m","caller":%q}`
		custom := customFormat{tt.formatter, &failureReporter{reporter: newReporter(slog.New(slog.DiscardHandler))}, new(atomic.Uint64)}
		got := newRenderer(handlerurl.Spec{Format: "own"}, false, custom)(nil, fmt.Appendf(nil, line, tt.caller))
		if strings.TrimSpace(string(got)) != tt.want {
			t.Errorf("%T with %q: got %q, want %q", tt.formatter, tt.caller, got, tt.want)
		}
	}
}

func TestAppendToLineLeavesNextLineIntact(t *testing.T) {
	got := ""
	for line := range Lines("{\"n\":1}\n{\"n\":2}\n").All() {
		got += string(append(line, "\r\n"...))
	}
	if want := "{\"n\":1}\r\n{\"n\":2}\r\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
