package embedded

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func init() {
	otherRoles["steady"] = func() {
		pub := testutil.Value(publisher.FromEnv())
		for logged := 0; logged < 100 || pub.Stats().Buffered < 10; logged++ {
			pub.Logger("work").Info("step")
			time.Sleep(2 * time.Millisecond)
		}
		pub.Logger("work").Info("last words")
		os.Exit(3)
	}
}

func TestWaitReturnsAfterWhatTheWorkerHadGathered(t *testing.T) {
	dir := t.TempDir()
	m := start(t, testConfig(dir))
	cmd := m.Command(testutil.Context(t), "w1", testutil.Self().Path)
	cmd.Env = append(cmd.Env, "EMBEDDED_TEST_ROLE=steady", hermetic.Env(t))
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	err := cmd.Run()
	if _, found := find(readLog(t, dir), func(e entry) bool { return e.Msg == "last words" }); !found {
		t.Errorf("Run has returned %v, and the log lacks the worker's last record", err)
	}
}

func TestRecordOfAnotherWorkerFollowsWhatIsGathered(t *testing.T) {
	dir := t.TempDir()
	m := start(t, testConfig(dir))
	steady, rare := workerPublisher(t, m, "steady"), workerPublisher(t, m, "rare")
	// Ten buffered records that are 20 ms old show that the worker gathers, or that the machine is busy.
	logged := 0
	for deadline := time.Now().Add(testutil.Timeout); logged < 100 || steady.Stats().Buffered < 10; logged++ {
		if time.Now().After(deadline) {
			t.Fatal("the worker never gathers")
		}
		steady.Logger("work").Info("step")
		time.Sleep(2 * time.Millisecond)
	}
	rare.Logger("work").Info("lone")
	testutil.Must(t, rare.Flush(context.Background()))
	testutil.Must(t, steady.Flush(context.Background()))
	all := readLog(t, dir)
	if last := all[len(all)-1]; last.Msg != "lone" {
		t.Errorf("got %+v as the last record, want the lone one", last)
	}
}
