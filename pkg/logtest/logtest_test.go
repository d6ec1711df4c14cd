package logtest_test

import (
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/logtest"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
)

func TestRecordsOfEachFrontEnd(t *testing.T) {
	logs := logtest.New(t, func(c *publisher.Config) { c.Fields = "trial=17" })
	pub := logs.Publisher()
	l := logrus.New()
	pub.InstallLogrus(l)

	slog.New(pub.SlogHandler()).Debug("m", "logger", "etl.load", "rows", 120)
	l.WithFields(logrus.Fields{"logger": "etl.load", "rows": 120}).Debug("m")
	pub.Logger("etl.load").Debug("m", slog.Int("rows", 120))
	fmt.Fprintln(pub.Writer(publisher.LineOptions{}), `{"level":"debug","logger":"etl.load","message":"m","rows":120}`)

	got := logs.Records()
	if len(got) != 4 {
		t.Fatalf("%d records", len(got))
	}
	for i, r := range got {
		rows, _ := r.Int("rows")
		trial, _ := r.Int("trial")
		if r.Level != record.Debug || r.Logger != "etl.load" || r.Msg != "m" || rows != 120 || trial != 17 || r.Seq != uint64(i+1) {
			t.Errorf("record %d: %v", i, r)
		}
	}
}

func TestDefaultsAreRestored(t *testing.T) {
	var out strings.Builder
	logrus.SetOutput(&out)
	log.SetOutput(&out)
	defer log.SetOutput(log.Default().Writer())
	t.Run("inner", func(t *testing.T) {
		logs := logtest.New(t)
		logs.SetDefaults()
		slog.Info("a")
		logrus.Info("b")
		log.Print("c")
		if got := logs.Records(); len(got) != 3 || got[0].Msg+got[1].Msg+got[2].Msg != "abc" || out.Len() > 0 {
			t.Errorf("records %v, output %q", got, out.String())
		}
	})
	slog.Info("slog again")
	logrus.Info("logrus again")
	log.Print("log again")
	for _, want := range []string{"slog again", "logrus again", "log again"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q lacks %s", out.String(), want)
		}
	}
}

// fakeT replaces the *testing.T of a test.
type fakeT struct {
	testing.TB
	cleanup []func()
	output  string
}

func (f *fakeT) Cleanup(c func())             { f.cleanup = append(f.cleanup, c) }
func (f *fakeT) Failed() bool                 { return true }
func (f *fakeT) Logf(format string, a ...any) { f.output += fmt.Sprintf(format, a...) }

func TestFailedTestShowsWhatWasLogged(t *testing.T) {
	f := &fakeT{TB: t}
	logtest.New(f).Publisher().Logger("etl").Error("cannot load", slog.Any("error", errors.New("no such file")))
	for _, c := range f.cleanup {
		c()
	}
	if !strings.HasPrefix(f.output, "logged:\n") || !strings.Contains(f.output, `ERROR etl[w1] cannot load error="no such file"`) {
		t.Errorf("said %q", f.output)
	}
}

func TestPublisherWithServerLeavesNoFiles(t *testing.T) {
	state := t.TempDir()
	t.Setenv("XDG_STATE_HOME", state)
	t.Run("user's test", func(t *testing.T) {
		logs := logtest.New(t, func(c *publisher.Config) {
			c.NATS.URL = natsserver.Start(t, nil).ClientURL()
			c.CloseTimeout = time.Millisecond // there is no collector
		})
		logs.Publisher().Logger("").Info("undelivered")
	})
	if left, _ := os.ReadDir(state); len(left) > 0 {
		t.Errorf("the state directory has %v, want nothing", left)
	}
}
