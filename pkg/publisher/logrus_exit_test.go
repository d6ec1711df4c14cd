package publisher_test

import (
	"io"
	"os"
	"runtime"
	"strings"
	"testing"
	"weak"

	"github.com/sirupsen/logrus"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const exitHandlerRecords = 1000

func fatalDuringOutage(cfg publisher.Config) error {
	cfg.Console = os.Stdout
	cfg.CloseTimeout = 2 * testutil.Timeout / exitHandlerRecords // one for each record would outlast the test
	testutil.Value(publisher.New(cfg)).InstallLogrus(nil)
	logrus.RegisterExitHandler(func() {
		for range exitHandlerRecords {
			logrus.Warn("rolled back")
		}
	})
	logrus.Fatal("database gone")
	return nil
}

func TestLogrusExitDuringOutageTimesOutOnce(t *testing.T) {
	w := start(t, "logrus outage", publisher.NoBufferDir, startServer(t).url()) // no collector answers
	printed := strings.Count(strings.Join(w.Rest(), "\n"), "rolled back")
	if status := w.Wait().ExitCode(); printed != exitHandlerRecords || status != 1 {
		t.Errorf("got %d records on the console and status %d, want %d and 1", printed, status, exitHandlerRecords)
	}
}

func TestInstallLogrusDoesNotRetainClosedPublishers(t *testing.T) {
	l := logrus.New()
	installAndClose := func() weak.Pointer[publisher.Publisher] {
		p := testutil.Value(publisher.New(publisher.Config{Console: io.Discard}))
		p.InstallLogrus(l)
		l.Info("m")
		testutil.Must(t, p.Close(t.Context()))
		return weak.Make(p)
	}
	replaced := installAndClose()
	installAndClose()
	testutil.Until(t, "the replaced publisher is garbage-collected", func() bool {
		runtime.GC()
		return replaced.Value() == nil
	})
	runtime.KeepAlive(l)
}
