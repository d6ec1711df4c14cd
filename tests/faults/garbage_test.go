//go:build unix

package faults

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A client publishes forgeries of a live run's genuine message, with each part empty, repeated or out of range. Each is
// counted as rejected and set aside, and the run is unaffected. TestInvalidMessagesAreRejected has subtler forgeries.
func TestForgedMessages(t *testing.T) { harness.EachDelivery(t, forgedMessages) }

func forgedMessages(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	nc := r.Server.Connect()
	messages, err := nc.SubscribeSync("logs.etl.w1")
	testutil.Must(t, err)
	testutil.Must(t, natsclient.Flush(nc))
	w := r.Worker("w1", harness.WorkerSpec{Payload: 60})
	w.Log(20)
	genuine, err := messages.NextMsg(harness.HangTimeout)
	testutil.Must(t, err)
	w.Log(2) // advance the run past the seqs in the forgeries
	r.WaitWritten(w)
	before := runs(r)
	already := r.Collector.Stats()

	header, payload := genuine.Header.Get("Logbraid"), string(genuine.Data)
	sent := 0
	publish := func(subject, header, payload string) {
		t.Helper()
		m := &nats.Msg{Subject: subject, Header: nats.Header{"Logbraid": {header}}, Data: []byte(payload)}
		testutil.Must(t, nc.PublishMsg(m))
		sent++
	}
	publish("logs.etl.w1", "", payload)
	publish("logs.etl.w1", "noise", "noise")
	publish("logs.etl.w1", "2"+header[1:], payload)
	publish("logs.etl.w1", header+strings.Repeat(" more=1", 5_000), payload)
	publish("logs.etl.w1", header, payload[:len(payload)/2])
	publish("logs.etl.w2", header, payload)
	for _, field := range strings.Fields(header)[1:] {
		key, _, _ := strings.Cut(field, "=")
		wrong := []string{field + " " + field}
		switch key {
		case "host": // any name is valid
		case "run":
			wrong = append(wrong, key+"=")
		default:
			wrong = append(wrong, key+"=", key+"=-1", key+"=18446744073709551616", key+"=2147483648", key+"=1e3")
		}
		for _, instead := range wrong {
			publish("logs.etl.w1", strings.Replace(header, field, instead, 1), payload)
		}
	}
	harness.Until(t, "all of it to be dealt with", func() bool {
		s := r.Collector.Stats()
		return s.Rejected+s.Duplicates-already.Duplicates+s.Wanted-already.Wanted+s.Foreign >= uint64(sent)
	})
	if s := r.Collector.Stats(); s.Rejected != uint64(sent) {
		t.Errorf("%d messages; %d rejected, %d duplicates, %d wanted, %d foreign", sent, s.Rejected, s.Duplicates, s.Wanted, s.Foreign)
	}
	if after := runs(r); !reflect.DeepEqual(before, after) {
		t.Errorf("the runs were %+v and are %+v", before, after)
	}
	w.Log(500)
	r.WaitWritten(w)
	r.Collector.Kill() // the journal must be unaffected too
	r.Collector.Restart()
	w.Log(500)
	r.Finish(w)
	r.Check()
}

// runs returns the collector's statistics for each run, sorted by run id.
func runs(r *harness.Rig) []collector.RunStats {
	return slices.SortedFunc(slices.Values(r.Collector.Stats().Runs), func(a, b collector.RunStats) int { return strings.Compare(a.Run, b.Run) })
}
