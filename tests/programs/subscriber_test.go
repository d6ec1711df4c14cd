//go:build integration && unix

package programs

import (
	"strings"
	"syscall"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/harness"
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
	program := testutil.Build(t, t.TempDir()+"/subscriber", "../../docs/examples/sweep/subscriber")
	r := harness.External(t, harness.CollectorSpec{})
	subscriber := harness.Start(t, harness.Command{Name: "subscriber", Args: []string{program}, Env: []string{"LOGBRAID_NATS_URL=" + r.Server.URL}})
	harness.Until(t, "the subscription", func() bool { return strings.Contains(subscriber.Stdout(), "subscribed") })
	nc := r.Server.Connect()
	messages := make(chan *nats.Msg, 1<<16)
	if _, err := nc.ChanSubscribe("logs.>", messages); err != nil || natsclient.Flush(nc) != nil {
		t.Fatal("subscribe:", err)
	}

	r.Collector.Pause()
	const trades = `yes '{"logger":"trades","msg":"trade closed","gain":2}' | head -500`
	worker := harness.Start(t, harness.Command{
		Name: "worker",
		Args: []string{harness.Program(t, "logbraid"), "exec", "--app", "sweep", "--close-timeout", "5m", "--", "sh", "-c", trades},
		Env:  []string{"LOGBRAID_NATS_URL=" + r.Server.URL, "LOGBRAID_BUFFER_DIR=" + t.TempDir()},
	})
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
	worker.WaitOK()

	subscriber.Signal(syscall.SIGTERM)
	subscriber.WaitOK()
	if got, want := subscriber.Stderr(), " 500 trades, gain 1000\n"; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want %q at the end", got, want)
	}
}
