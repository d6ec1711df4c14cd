//go:build unix

package programs

import (
	"os"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The consumer guide's plain subscriber counts each record once. The collector is suspended until a batch has been resent.
func TestPlainSubscriber(t *testing.T) {
	long.Costly(t)
	needs.Program(t, "go")
	t.Parallel()
	const example = "../../docs/examples/subscriber"
	shown := listing.Read(t, "../../docs/guides/consumers.md").With("nc.Subscribe").Text
	source, err := os.ReadFile(example + "/main.go")
	if err != nil || !strings.Contains(string(source), strings.ReplaceAll(strings.TrimSpace(shown), "\n", "\n\t")) {
		t.Errorf("the example lacks what the page shows (%v):\n%s", err, shown)
	}
	program := testutil.Build(t, t.TempDir()+"/subscriber", example)
	r := harness.External(t, harness.CollectorSpec{})
	subscriber := harness.Start(t, harness.Command{Name: "subscriber", Args: []string{program}, Env: []string{"NATS_URL=" + r.Server.URL}})
	harness.Until(t, "the subscription", func() bool { return strings.Contains(subscriber.Stderr(), "subscribed") })
	nc := r.Server.Connect()
	messages := make(chan *nats.Msg, 1<<16)
	if _, err := nc.ChanSubscribe("logs.>", messages); err != nil || natsclient.Flush(nc) != nil {
		t.Fatal("subscribe:", err)
	}

	r.Collector.Pause()
	plain := r.Worker("w1", harness.WorkerSpec{})
	compressing := r.Worker("w2", harness.WorkerSpec{Payload: 200}, "LOGBRAID_BATCH_COMPRESSION=s2")
	plain.Log(500)
	compressing.Log(500)
	firstBatches := map[string]int{}
	harness.Until(t, "a resend", func() bool {
		for len(messages) > 0 {
			if m := <-messages; strings.Contains(m.Header.Get("Logbraid"), " first=1 ") && len(m.Data) > 0 {
				firstBatches[m.Subject]++
				if firstBatches[m.Subject] > 1 {
					return true
				}
			}
		}
		return false
	})
	r.Collector.Continue()
	r.Finish(plain, compressing)

	// A run of one record, behind all others: the total that it makes is the last.
	testutil.Must(t, nc.Publish("logs.etl.last", []byte(`{"run":"LAST","seq":1}`)))
	harness.Until(t, "the last record", func() bool { return strings.HasSuffix(subscriber.Stdout(), "\n1000 records\n1001 records") })
}
