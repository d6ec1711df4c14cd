//go:build unix

package changes

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// switchTo sets the delivery mode for the collector's next start.
func (r *rig) switchTo(delivery string) {
	for i, arg := range r.args {
		if arg == "--delivery" {
			r.args[i+1] = delivery
		}
	}
	r.delivery = delivery
}

// The collector is killed, workers keep logging, and it restarts in the other delivery mode, in both directions. The records
// in the stream and in the workers' buffers are all written. One worker runs throughout; others end and start.
func TestCollectorSwitchesDeliveryMode(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, deliveryChanged)
}

func deliveryChanged(t *testing.T, delivery string) {
	r := newRig(t, delivery, "app", "")
	w1, w2 := r.worker("w1"), r.worker("w2")
	r.log(w1, 1000)
	r.log(w2, 1000)
	for _, next := range []string{"direct", "stream", "direct"} {
		r.collector.Kill()
		w1.Log(3000)
		w2.Log(3000)
		ended := r.delivery == "stream" // the stream has acknowledged everything, so w2 can close
		if ended {
			w2.Finish()
		}
		r.switchTo(next)
		r.start()
		if ended {
			w2 = r.worker("w2")
		}
		harness.Until(t, "the collector to begin", func() bool { return strings.Contains(r.collector.Stderr(), "collecting") })
		r.log(w1, 1000)
		r.log(w2, 1000)
	}
	r.finish(w1, w2)
}

// TestMasterSwitchesDeliveryMode is the same for the embedded master: its stream holds records that no collector has read.
func TestMasterSwitchesDeliveryMode(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir, ledgers := t.TempDir(), t.TempDir()
	log := filepath.Join(dir, "app.jsonl")
	master := func(delivery string) {
		t.Helper()
		harness.Start(t, harness.Command{Name: "embedded " + delivery, Args: []string{
			harness.Program(t, "embedded"), "--dir", dir, "--handler", "json://" + log, "--delivery", delivery, "--", "true"}}).WaitOK()
	}
	master("stream")
	for _, next := range []string{"direct", "stream"} {
		// Run the master's server without its collector.
		server := harness.StartServer(t, harness.ServerSpec{Store: filepath.Join(dir, ".logbraid", "stream")})
		if next == "direct" {
			w := harness.StartWorker(t, "w1", harness.WorkerSpec{Ledger: ledgers, Records: 20_000, Payload: 100}, harness.PlainEnv(server.URL, "w1"))
			if report := w.Report(); report.Close != "" || report.Dropped != 0 {
				t.Fatalf("%+v", report)
			}
		}
		server.Stop()
		master(next)
		harness.Check(t, ledgers, checker.Destination{Path: log})
	}
}
