package collector

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestUserCodeFailuresAreLoggedWithoutDiagnostics(t *testing.T) {
	dir, server := t.TempDir(), startServer(t)
	c := server.start(t, Config{
		Dir:      dir,
		Handlers: []string{"json://" + dir + "/app.jsonl", "file://" + dir + "/own.log?format=own&app=etl"},
		Formats:  map[string]logrus.Formatter{"own": formatFunc(func(*logrus.Entry) ([]byte, error) { panic("bug") })},
		Extra: []UserHandler{
			{Name: "healthy", Handle: func(Lines) error { return nil }},
			{
				Name:   "db",
				Filter: record.Filter{Apps: []string{"etl"}},
				Handle: func(Lines) error { return errors.New("pg://u:secret@db is down") },
			},
		},
	})
	p := server.publisher(t, "etl", "w1")
	for range 4 {
		p.log(50, record.Info, "", "row")
		p.send()
	}
	closeNow(t, c)
	r := &rig{t: t, logDir: dir}
	r.expectRecords(msgHandlerFailed, 1)
	r.expectRecords(msgFormatterFailed, 1)
	counts := map[string]int{}
	for line := range Lines(r.read("app.jsonl")).All() {
		if _, rest, ok := strings.Cut(string(line), `"logbraid_records":`); ok {
			var n int
			testutil.Value(fmt.Sscanf(rest, "%d", &n))
			counts[testutil.Value(record.Parse(line)).Error] += n
		}
	}
	if got, want := fmt.Sprint(counts), "map[panic: bug:200 pg://u:xxxxx@db is down:200]"; got != want {
		t.Errorf("got the failed records %s, want %s", got, want)
	}
}

func TestFailureReportsAreLimitedAndDoNotFeedThemselves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		buggy := func([]string, slog.Attr) slog.Attr { panic("bug") }
		f := &failureReporter{handler: "db", reporter: newReporter(slog.New(slog.DiscardHandler)), redactor: buggy}
		fail := func(app, msg string, wantReports int) {
			t.Helper()
			line := makeLine(record.Identity{App: app, Worker: "w", Run: "r"}, 1, record.Warn, "logbraid", msg)
			f.add(msgHandlerFailed, line, errors.New("down"))
			if got := takeBodies(f.reporter); len(got) != wantReports {
				t.Errorf("after %q: got the reports %s, want %d", msg, got, wantReports)
			}
		}
		fail("etl", "first", 1)
		fail("etl", "second", 0)
		time.Sleep(logThrottleInterval)
		fail(ownApp, msgHandlerFailed, 0)
		fail(ownApp, msgFailedAgain, 0)
		fail("etl", "third", 1)
	})
}

func TestPanicAfterRecoveryIsAnErrorAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &failureReporter{handler: "db", reporter: newReporter(slog.New(slog.DiscardHandler))}
		h := newUserHandler(0, UserHandler{Handle: func(lines Lines) error {
			if strings.Contains(string(lines), "bad") {
				panic("bug")
			}
			return nil
		}}, f)
		defer h.close(t.Context())
		for i, step := range []struct {
			wait time.Duration
			msg  string
			want int
		}{
			{0, "bad", 1},
			{0, "good", 0},
			{0, "bad", 0},
			{logThrottleInterval, "bad", 1},
			{logThrottleInterval, "bad", 0},
		} {
			time.Sleep(step.wait)
			h.deliver(makeLine(record.Identity{App: "etl", Worker: "w", Run: "r"}, 1, record.Info, "", step.msg), 1, 0)
			got := strings.Count(strings.Join(takeBodies(f.reporter), "\n"), msgHandlerPanicked)
			if got != step.want {
				t.Errorf("step %d: got %d panic records, want %d", i, got, step.want)
			}
		}
	})
}

func TestNilPointerErrorOfUserCodeDoesNotCrash(t *testing.T) {
	var nilError *fs.PathError // its Error and Unwrap panic
	t.Run("formatter", func(t *testing.T) {
		choice := newCallerChoice(customFormat{formatter: formatFunc(func(e *logrus.Entry) ([]byte, error) {
			if e.Caller != nil {
				return nil, nilError
			}
			return []byte(e.Message), nil
		})})
		out, err := choice.format(record.Record{Msg: "row", Caller: "etl/main.go:7"})
		if string(out) != "row" || err != nil {
			t.Errorf("got %q and the error %v, want the message", out, err)
		}
	})
	t.Run("handler", func(t *testing.T) {
		dir := t.TempDir()
		closeNow(t, startServer(t).start(t, Config{
			Dir:      dir,
			Handlers: []string{"json://" + dir + "/app.jsonl"},
			Extra:    []UserHandler{{Name: "db", Handle: func(Lines) error { return nilError }}},
		}))
		r := &rig{t: t, logDir: dir}
		r.expectRecords(msgHandlerFailed, 1)
	})
}
