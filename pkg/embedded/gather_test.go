package embedded

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/needs"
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
	role := []string{"EMBEDDED_TEST_ROLE=steady", hermetic.Env(t)}
	run := func(m *Master, path string, args ...string) error {
		cmd := m.Command(testutil.Context(t), "w1", path, args...)
		cmd.Env = append(cmd.Env, role...)
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		return cmd.Run()
	}
	for name, runWorker := range map[string]func(*testing.T, Config) error{
		"leader": func(t *testing.T, cfg Config) error { return run(startPatient(t, cfg), testutil.Self().Path) },
		"standby": func(t *testing.T, cfg Config) error {
			needs.Sockets(t)
			cfg.Share = true
			start(t, cfg)
			return run(startPatient(t, cfg), testutil.Self().Path)
		},
		"below a shell": func(t *testing.T, cfg Config) error {
			needs.Unix(t, "sh")
			return run(startPatient(t, cfg), "sh", "-c", `"$0"; exit $?`, testutil.Self().Path)
		},
		"Exited": func(t *testing.T, cfg Config) error {
			m := startPatient(t, cfg)
			cmd := exec.Command(testutil.Self().Path)
			cmd.Env = slices.Concat(os.Environ(), m.WorkerEnv("w1"), role)
			err := cmd.Run()
			m.Exited("w1", cmd.ProcessState)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			err := runWorker(t, testConfig(dir))
			if _, found := find(readLog(t, dir), func(e entry) bool { return e.Msg == "last words" }); !found {
				t.Errorf("Run has returned %v, and the log lacks the worker's last record", err)
			}
		})
	}
}

// startPatient starts a master that waits for a worker's last records even on a busy machine.
func startPatient(t *testing.T, cfg Config) *Master {
	m := start(t, cfg)
	m.lastRecordsTimeout = testutil.Timeout
	return m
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
