package embedded

import (
	"context"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// logSteadily logs 500 records/s until done reports true.
func logSteadily(pub *publisher.Publisher, done func() bool) {
	for !done() {
		pub.Logger("work").Info("step")
		time.Sleep(2 * time.Millisecond)
	}
}

func init() {
	otherRoles["steady"] = func() {
		pub := testutil.Value(publisher.FromEnv())
		logSteadily(pub, func() bool { return pub.Stats().Acked > 100 && pub.Stats().Buffered >= 10 })
		pub.Logger("work").Info("last words")
		os.Exit(3)
	}
}

func TestWaitReturnsAfterWhatTheWorkerHadGathered(t *testing.T) {
	dir := t.TempDir()
	m := start(t, testConfig(dir))
	m.lastRecordsTimeout = testutil.Timeout
	cmd := m.Command(testutil.Context(t), "w1", testutil.Self().Path)
	cmd.Env = append(cmd.Env, "EMBEDDED_TEST_ROLE=steady", hermetic.Env(t))
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	err := cmd.Run()
	if _, found := find(readLog(t, dir), func(e entry) bool { return e.Msg == "last words" }); !found {
		t.Errorf("Run has returned %v, and the log lacks the worker's last record", err)
	}
}

// A crash of the master's process ends the collector too. Gathered records would then be missing from the files.
func TestMastersOwnPublisherDoesNotGather(t *testing.T) {
	for name, c := range map[string]struct {
		open func(*Master) (*publisher.Publisher, error)
		want bool
	}{
		"as in another process": {func(m *Master) (*publisher.Publisher, error) { return workerPublisher(t, m, "w1"), nil }, true},
		"Master.Publisher":      {func(m *Master) (*publisher.Publisher, error) { return m.Publisher("own") }, false},
		"from WorkerEnv, as after Setenv": {func(m *Master) (*publisher.Publisher, error) {
			cfg := testutil.Value(publisher.ConfigFromEnv(m.WorkerEnv("w1")))
			cfg.NoCrashOutput = true
			return publisher.New(cfg)
		}, false},
	} {
		dir := t.TempDir()
		pub := testutil.Value(c.open(start(t, testConfig(dir))))
		ctx, stop := context.WithCancel(t.Context())
		var logging sync.WaitGroup
		logging.Go(func() { logSteadily(pub, func() bool { return ctx.Err() != nil }) })
		if got := natsclient.OffersToGather(t, dir, c.want); got != c.want {
			t.Errorf("%s: got offers to gather: %v, want %v", name, got, c.want)
		}
		stop()
		logging.Wait()
		testutil.Must(t, pub.Close(testutil.Context(t)))
	}
}
