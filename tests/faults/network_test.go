//go:build unix

package faults

import (
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

// The network is cut, once between frames and many times in the middle of one.
func TestConnectionReset(t *testing.T) { harness.Both(t, connectionReset) }

func connectionReset(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	w1, w2 := r.Worker("w1", harness.Steady), r.Worker("w2", harness.Steady)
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

// A line so slow that it might as well be cut, and then is not.
func TestConnectionOfOneByteASecond(t *testing.T) { harness.Both(t, oneByteASecond) }

func oneByteASecond(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	w := r.Worker("w1", harness.WorkerSpec{Payload: 60}, "LOGBRAID_BUFFER=64MiB")
	w.Log(1000)
	w.Flush()
	r.Proxy.Set(harness.Trickle, harness.Pass)
	w.Log(1000)
	harness.Until(t, "the worker's batch to stand in the proxy", func() bool { return r.Proxy.Held() > 1000 })
	callsReturn(t, "a connection of one byte a second", w)
	r.Proxy.Set(harness.Pass, harness.Pass)
	r.Finish(w)
	r.Check()
}

// An again is a way in which something that comes twice is recognised. A stream knows a message by its id for a while, and does not
// store it a second time; after that, as in direct delivery, the collector drops it by its seqs, and counts it.
type again struct {
	name, delivery string
	window         time.Duration // of the stream
	dropped        bool          // by the collector
}

// comesTwice runs a test for each of these, with a worker whose records have arrived so far. twice counts what has come more than once.
func comesTwice(t *testing.T, test func(t *testing.T, r *harness.Rig, w *harness.Worker, how again, twice func() int)) {
	t.Parallel()
	for _, how := range []again{
		{"direct", "direct", 0, true},
		{"stream", "stream", time.Hour, false},
		{"stream, past its window", "stream", 100 * time.Millisecond, true},
	} {
		t.Run(how.name, func(t *testing.T) {
			t.Parallel()
			r := harness.External(t, harness.CollectorSpec{Delivery: how.delivery, Duplicates: how.window})
			twice := func() int { return int(r.Collector.Stats().Duplicates) }
			if !how.dropped {
				twice = pastServer(t, r)
			}
			w := r.Worker("w1", harness.Steady)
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

// forgotten waits until the stream does not know any more what it has stored so far. It stores some garbage for that, which is
// rejected.
func forgotten(t *testing.T, js jetstream.JetStream) {
	t.Helper()
	ctx, cancel := guarded()
	defer cancel()
	m := &nats.Msg{Subject: "logs.test.garbage", Header: nats.Header{"Logbraid": {"garbage"}, "Nats-Msg-Id": {"garbage"}}}
	stored := 0
	harness.Until(t, "the stream to forget", func() bool {
		ack, err := js.PublishMsg(ctx, m)
		if err != nil {
			t.Fatal(err)
		}
		if !ack.Duplicate {
			stored++
		}
		return stored == 2
	})
}

// pastServer counts what comes past the server more than once in stream delivery.
func pastServer(t *testing.T, r *harness.Rig) func() int {
	t.Helper()
	var mu sync.Mutex
	seen, n := map[string]bool{}, 0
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
	if err := nc.Flush(); err != nil {
		t.Fatal(err)
	}
	return func() int {
		mu.Lock()
		defer mu.Unlock()
		return n
	}
}

// The batch arrives, its acknowledgement does not. The batch is sent again, acknowledged, and not written again.
func TestAckLost(t *testing.T) {
	comesTwice(t, func(t *testing.T, r *harness.Rig, w *harness.Worker, _ again, twice func() int) {
		r.Proxy.Set(harness.Pass, harness.Drop)
		w.Log(500)
		harness.Until(t, "a batch to come again", func() bool { return twice() > 0 })
		r.Proxy.Cut()
		r.Proxy.Set(harness.Pass, harness.Pass)
	})
}

// Bytes of an old connection arrive after their batch was sent again on a new one, also when the stream has forgotten that
// by then: dropped and counted.
func TestBatchArrivesAfterItsResend(t *testing.T) {
	comesTwice(t, func(t *testing.T, r *harness.Rig, w *harness.Worker, how again, twice func() int) {
		r.Proxy.Set(harness.Hold, harness.Pass)
		w.Log(500)
		harness.Until(t, "a batch to stand in the proxy", func() bool { return r.Proxy.Held() > 300 }) // more than a ping
		deliver := r.Proxy.Detach()
		r.Proxy.Set(harness.Pass, harness.Pass)
		w.Flush() // over the new connection
		w.Log(500)
		r.Written(w)
		if how.delivery == "stream" && how.dropped {
			forgotten(t, jetStream(r))
		}
		before := twice()
		deliver()
		harness.Until(t, "the late batch to be recognised", func() bool { return twice() > before })
		w.Log(500)
	})
}
