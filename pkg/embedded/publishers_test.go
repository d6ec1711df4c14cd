package embedded

import (
	"errors"
	"runtime"
	"testing"
	"weak"

	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestPublisherReplacesAClosedOne(t *testing.T) {
	needs.Sockets(t)
	t.Parallel()
	ctx := testutil.Context(t)
	cfg := testConfig(t.TempDir())
	cfg.Share = true
	leader, standby := start(t, cfg), start(t, cfg)
	for _, m := range []*Master{standby, leader} {
		for task := range 3 {
			pub := testutil.Value(m.Publisher("task"))
			pub.Logger("work").Info("step")
			if testutil.Value(m.Publisher("task")) != pub {
				t.Error("got a second publisher while the first is open")
			}
			if task < 2 { // the master closes the last
				testutil.Must(t, pub.Close(ctx))
			}
		}
		testutil.Must(t, m.Close(ctx))
		if _, err := m.Publisher("task"); !errors.Is(err, ErrClosed) {
			t.Errorf("got error %v from a closed master, want ErrClosed", err)
		}
	}
	all := readLog(t, cfg.Dir)
	if n := count(all, func(e entry) bool { return e.Msg == "step" && e.Worker == "task" }); n != 6 {
		t.Errorf("got %d records, want 6: %+v", n, all)
	}
}

func TestReplacedPublisherKeepsItsSettings(t *testing.T) {
	ctx := testutil.Context(t)
	dir := t.TempDir()
	t.Setenv("LOGBRAID_DIR", dir)
	t.Setenv("LOGBRAID_FIELDS", "trial=17")
	m := testutil.Value(FromEnv(ctx))
	testutil.Must(t, testutil.Value(m.Publisher("master")).Close(ctx))
	testutil.Value(m.Publisher("other"))
	testutil.Value(m.Publisher("master")).Logger("work").Info("step")
	testutil.Must(t, m.Close(ctx))
	if e, _ := find(readLog(t, dir), func(e entry) bool { return e.Msg == "step" }); e.Trial != 17 {
		t.Errorf("got %+v, want the record with trial=17", e)
	}
}

func TestClosedPublisherIsReleased(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	m := start(t, testConfig(dir))
	pub := testutil.Value(m.Publisher("trial-1"))
	pub.Logger("work").Info("step")
	testutil.Must(t, pub.Close(testutil.Context(t)))
	run, closed := pub.Identity().Run, weak.Make(pub)
	testutil.Value(m.Publisher("trial-2"))
	if m.findPublisher("trial-1") != nil {
		t.Fatal("the master still has the closed publisher")
	}
	testutil.Until(t, "the publisher to be garbage collected", func() bool {
		runtime.GC()
		return closed.Value() == nil
	})

	failed := startRole(t, "worker", "LOGBRAID_BUFFER=invalid")
	m.Exited("trial-1", failed.Wait())
	testutil.Must(t, m.Close(testutil.Context(t)))
	if e, _ := find(readLog(t, dir), func(e entry) bool { return e.ExitStatus != nil }); e.DeadRun != run {
		t.Errorf("got %+v, want an ending that names the run %s", e, run)
	}
}
