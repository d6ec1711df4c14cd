//go:build unix

package faults

import (
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Connections are reset repeatedly, between frames and in the middle of one.
func TestConnectionReset(t *testing.T) { harness.EachDelivery(t, connectionReset) }

func connectionReset(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	w1, w2 := r.Worker("w1", harness.SteadyLoad), r.Worker("w2", harness.SteadyLoad)
	for i := range 20 {
		w1.BeginLog(500)
		w2.BeginLog(500)
		if i%4 == 0 {
			r.Proxy.Cut()
		} else {
			r.Proxy.CutAfter(700 * i) // somewhere within a batch
		}
		w1.WaitLogged()
		w2.WaitLogged()
	}
	r.Finish(w1, w2)
	r.Check()
	if n := r.Proxy.Accepted(); n < 10 {
		t.Errorf("only %d connections", n)
	}
}

// The connection becomes so slow that it is effectively dead, and then recovers.
func TestConnectionOfOneByteASecond(t *testing.T) { harness.EachDelivery(t, oneByteASecond) }

func oneByteASecond(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	w := r.Worker("w1", harness.WorkerSpec{Payload: 60}, "LOGBRAID_BUFFER=64MiB")
	w.Log(1000)
	w.Flush()
	r.Proxy.Set(harness.Trickle, harness.Pass)
	w.Log(1000)
	harness.Until(t, "the worker's batch to stand in the proxy", func() bool { return r.Proxy.Held() > 1000 })
	checkCallsDoNotBlock(t, "a connection of one byte a second", w)
	r.Proxy.Set(harness.Pass, harness.Pass)
	r.Finish(w)
	r.Check()
}

// A dedupCase is one way in which a resent batch is deduplicated. Within its duplicate window, a stream recognizes the
// message id and does not store the message again. After the window, as in direct delivery, the collector discards the batch
// by its seqs and counts it.
type dedupCase struct {
	name, delivery string
	window         time.Duration // the stream's duplicate window
	dropped        bool          // the collector, not the stream, discards the duplicate
}

// forEachDedupCase runs a test for each dedupCase, with a worker whose records so far have arrived. twice returns the number
// of duplicates seen.
func forEachDedupCase(t *testing.T, test func(t *testing.T, r *harness.Rig, w *harness.Worker, how dedupCase, twice func() int)) {
	t.Parallel()
	for _, how := range []dedupCase{
		{"direct", "direct", 0, true},
		{"stream", "stream", time.Hour, false},
		{"stream, past its window", "stream", 100 * time.Millisecond, true},
	} {
		t.Run(how.name, func(t *testing.T) {
			t.Parallel()
			r := harness.External(t, harness.CollectorSpec{Delivery: how.delivery, Duplicates: how.window})
			twice := func() int { return int(r.Collector.Stats().Duplicates) }
			if !how.dropped {
				twice = countResends(t, r)
			}
			w := r.Worker("w1", harness.SteadyLoad)
			w.Log(500)
			w.Flush()
			test(t, r, w, how, twice)
			r.Finish(w)
			if stats := r.Check(); (stats.Duplicates > 0) != how.dropped {
				t.Errorf("%d records came to the collector again", stats.Duplicates)
			}
		})
	}
}

// awaitDedupExpiry waits until everything stored so far has left the stream's duplicate window. It detects that by
// publishing one garbage message until it is stored twice. The collector rejects that message.
func awaitDedupExpiry(t *testing.T, js jetstream.JetStream) {
	t.Helper()
	ctx, cancel := timeoutContext()
	defer cancel()
	m := &nats.Msg{Subject: "logs.test.garbage", Header: nats.Header{"Logbraid": {"garbage"}, "Nats-Msg-Id": {"garbage"}}}
	stored := 0
	harness.Until(t, "the stream to forget", func() bool {
		ack, err := js.PublishMsg(ctx, m)
		testutil.Must(t, err)
		if !ack.Duplicate {
			stored++
		}
		return stored == 2
	})
}

// countResends returns a counter of the messages that reach the server with a repeated message id, in stream delivery.
func countResends(t *testing.T, r *harness.Rig) func() int {
	t.Helper()
	var mu sync.Mutex
	seen := map[string]bool{}
	n := 0
	nc := r.Server.Connect()
	if _, err := nc.Subscribe("logs.>", func(m *nats.Msg) {
		mu.Lock()
		defer mu.Unlock()
		id := m.Header.Get("Nats-Msg-Id")
		if id != "" && seen[id] {
			n++
		}
		seen[id] = true
	}); err != nil {
		t.Fatal(err)
	}
	testutil.Must(t, natsclient.Flush(nc))
	return func() int {
		mu.Lock()
		defer mu.Unlock()
		return n
	}
}

// A batch arrives, but its acknowledgement is lost. The batch is resent and acknowledged, but not written again.
func TestAckLost(t *testing.T) {
	forEachDedupCase(t, func(t *testing.T, r *harness.Rig, w *harness.Worker, _ dedupCase, twice func() int) {
		r.Proxy.Set(harness.Pass, harness.Drop)
		w.Log(500)
		harness.Until(t, "a batch to come again", func() bool { return twice() > 0 })
		r.Proxy.Cut()
		r.Proxy.Set(harness.Pass, harness.Pass)
	})
}

// A batch from an old connection arrives after it was resent on a new one. It is discarded and counted, even after the
// stream's duplicate window has passed.
func TestBatchArrivesAfterItsResend(t *testing.T) {
	long.Costly(t)
	forEachDedupCase(t, func(t *testing.T, r *harness.Rig, w *harness.Worker, how dedupCase, twice func() int) {
		r.Proxy.Set(harness.Hold, harness.Pass)
		w.Log(500)
		harness.Until(t, "a batch to stand in the proxy", func() bool { return r.Proxy.Held() > 300 }) // more than a ping
		deliver := r.Proxy.Detach()
		r.Proxy.Set(harness.Pass, harness.Pass)
		w.Flush() // over the new connection
		w.Log(500)
		r.WaitWritten(w)
		if how.delivery == "stream" && how.dropped {
			awaitDedupExpiry(t, jetStream(r))
		}
		before := twice()
		deliver()
		harness.Until(t, "the late batch to be recognised", func() bool { return twice() > before })
		w.Log(500)
	})
}
