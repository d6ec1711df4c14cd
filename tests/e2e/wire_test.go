//go:build unix

package e2e

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// What nats sub --raw 'logs.>' shows is newline-delimited JSON: a bare subscription and encoding/json read it.
func TestPlainSubscriber(t *testing.T) { harness.EachDelivery(t, plainSubscriber) }

func plainSubscriber(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	nc := r.Server.Connect()
	messages := make(chan *nats.Msg, 10_000)
	if _, err := nc.ChanSubscribe("logs.>", messages); err != nil {
		t.Fatal(err)
	}
	testutil.Must(t, natsclient.Flush(nc))
	r.Finish(r.Worker("w1", harness.WorkerSpec{Records: 2_000, Payload: 80}))
	if err := natsclient.Flush(nc); err != nil { // what the worker sent stands before the answer
		t.Fatal(err)
	}
	r.Check()
	var heard bytes.Buffer
	seen := map[string]bool{}
	for len(messages) > 0 {
		m := <-messages
		if n := len(m.Data); n > 0 && m.Data[n-1] != '\n' {
			t.Errorf("a message ends in %q", m.Data[n-1])
		}
		for line := range bytes.Lines(m.Data) {
			if !seen[string(line)] { // what is answered late is sent again, the same to the byte
				heard.Write(line)
			}
			seen[string(line)] = true
		}
	}
	// What was heard is itself a log that the checker can judge.
	file := filepath.Join(t.TempDir(), "heard.jsonl")
	testutil.Must(t, os.WriteFile(file, heard.Bytes(), 0o600))
	harness.Check(t, r.Ledgers, checker.Destination{Path: file})
}
