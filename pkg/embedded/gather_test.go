package embedded

import (
	"context"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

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
