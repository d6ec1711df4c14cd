//go:build unix

package faults

import (
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// checkCallsDoNotBlock checks that log calls do not wait for an acknowledgement while the buffer has space: all calls return, and
// none of their records is acknowledged or dropped. It only logs their latency; TestLatencyOfLogCalls checks that.
func checkCallsDoNotBlock(t *testing.T, when string, w *harness.Worker) {
	t.Helper()
	const calls = 5000
	w.Latency()
	before := w.Stats()
	w.Log(calls)
	after := w.Stats()
	t.Logf("log calls with %s: %v", when, w.Latency())
	if after.Logged != before.Logged+calls || after.Acked > before.Logged || after.Dropped > 0 {
		t.Errorf("log calls with %s: logged %d, of which %d are acknowledged and %d dropped; there were %d before %d calls",
			when, after.Logged, after.Acked, after.Dropped, before.Logged, calls)
	}
}

// The server is stopped briefly. Log calls are unaffected while the buffer has space. After a longer stop the worker
// abandons the connection; see TestConnectionHalfOpen in tests/sim.
func TestServerFrozen(t *testing.T) { harness.EachDelivery(t, serverStopped) }

func serverStopped(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	w := r.Worker("w1", harness.WorkerSpec{Payload: 60}, "LOGBRAID_BUFFER=64MiB")
	w.Log(2000)
	r.Server.Pause()
	checkCallsDoNotBlock(t, "the server stopped", w)
	r.Server.Continue()
	w.Log(2000)
	r.Finish(w)
	r.Check()
}

// When the buffer is full, OVERFLOW applies: block waits once for up to BLOCK_TIMEOUT and then sheds, and shed never waits.
// Dropped records are counted and reported in the log.
func TestBufferFull(t *testing.T) { harness.EachDelivery(t, bufferFull) }

func bufferFull(t *testing.T, delivery string) {
	for _, test := range []struct {
		name string
		env  []string
		wait time.Duration // how long one of the log calls must block
	}{
		{"block", []string{"LOGBRAID_OVERFLOW=block", "LOGBRAID_BLOCK_TIMEOUT=1s"}, time.Second},
		{"shed", []string{"LOGBRAID_OVERFLOW=shed", "LOGBRAID_BLOCK_TIMEOUT=1h"}, 0}, // a call that blocked would hang the test
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
			spec := harness.WorkerSpec{Payload: 200, Levels: []string{"debug", "info", "warn", "error"}}
			w := r.Worker("w1", spec, append(test.env, "LOGBRAID_BUFFER=256KiB", "LOGBRAID_LEVELS=debug")...)
			w.Log(200)
			w.Flush()
			r.Server.Pause()
			begin := time.Now()
			w.Log(5000) // about 2.5 MB
			took, l := time.Since(begin), w.Latency()
			t.Logf("5000 calls in %v: %v", took, l)
			if l.Max < test.wait {
				t.Errorf("the longest call took %v, all together %v; one wait of %v was to be expected", l.Max, took, test.wait)
			}
			r.Server.Continue()
			w.Log(200)
			report := w.Finish()
			if report.Close != "" || report.Dropped == 0 || report.Logged != report.Acked+report.Dropped {
				t.Errorf("Close %q, logged %d, acked %d, dropped %d", report.Close, report.Logged, report.Acked, report.Dropped)
			}
			r.Collector.CatchUp()
			stats := r.Collector.Stats()
			r.Collector.Stop()
			if stats.Lost != 0 || stats.Logged != stats.Written+stats.Dropped || stats.Dropped != report.Dropped {
				t.Errorf("the collector counts logged %d, written %d, dropped %d, lost %d", stats.Logged, stats.Written, stats.Dropped, stats.Lost)
			}
			for _, c := range harness.Check(t, r.Ledgers, r.Logs[0]) {
				if c.Dropped != report.Dropped {
					t.Errorf("%d drops are told in the log, %d were counted", c.Dropped, report.Dropped)
				}
			}
		})
	}
}

// The collector is stopped. In direct delivery the workers block, and memory stays bounded everywhere. In stream delivery
// they are unaffected, since the stream acknowledges everything. The server then caches those messages for a while, so its
// memory is not checked.
func TestCollectorFrozen(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, collectorStopped)
}

func collectorStopped(t *testing.T, delivery string) {
	waits := delivery == "direct" // the worker blocks once its buffer is full
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	w := r.Worker("w1", harness.WorkerSpec{Payload: 200}, "LOGBRAID_BUFFER=1MiB")
	w.Log(1000)
	r.WaitWritten(w)
	r.Collector.Pause()
	before, err := harness.ResidentBytes(r.Server.Pid())
	if err != nil {
		t.Skipf("no memory figures here: %v", err)
	}
	w.BeginLog(20_000) // about 10 MB, which do not fit
	if waits {
		ledger, since := r.LedgerBytes(), time.Now()
		harness.Until(t, "the worker to stand still", func() bool {
			if now := r.LedgerBytes(); now != ledger {
				ledger, since = now, time.Now()
			}
			return time.Since(since) > 300*time.Millisecond // much longer than a burst of log calls
		})
	} else {
		w.WaitLogged()
		w.Flush()
		if s := w.Stats(); s.Acked != 21_000 || s.Buffered != 0 {
			t.Errorf("with the collector stopped, %d records are acknowledged and %d are not", s.Acked, s.Buffered)
		}
	}
	after, err := harness.ResidentBytes(r.Server.Pid())
	testutil.Must(t, err)
	if grown := after - before; grown > 32<<20 && waits {
		t.Errorf("the server grew by %d bytes while the collector stood still", grown)
	}
	r.Collector.Continue()
	if waits {
		w.WaitLogged()
	}
	r.Finish(w)
	r.Check()
}

// A worker is stopped for longer than the server's ping timeout. When it resumes, its connection is gone, and it resends its
// unacknowledged records.
func TestWorkerFrozen(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, workerStopped)
}

func workerStopped(t *testing.T, delivery string) {
	server := harness.StartServer(t, harness.ServerSpec{Store: t.TempDir(), Config: "ping_interval: \"500ms\"\nping_max: 1\n"})
	r := harness.ExternalWithServer(server, harness.CollectorSpec{Delivery: delivery})
	w := r.Worker("w1", harness.SteadyLoad)
	for range 3 {
		connections := r.Proxy.Accepted()
		w.BeginLog(3000)
		ledger := r.LedgerBytes()
		harness.Until(t, "the worker to log", func() bool { return r.LedgerBytes() > ledger })
		w.Pause()
		harness.Until(t, "the server to give the worker up", func() bool { return r.Proxy.Open() == 0 })
		w.Continue()
		w.WaitLogged()
		w.Flush()
		// Everything may have been acknowledged before the stop, in which case Flush does not wait for a new connection.
		harness.Until(t, "the worker to connect anew", func() bool { return r.Proxy.Accepted() > connections })
	}
	r.Finish(w)
	r.Check()
}

// The server and the collector are restarted gracefully.
func TestServerAndCollectorRestarted(t *testing.T) { harness.EachDelivery(t, gracefulRestart) }

func gracefulRestart(t *testing.T, delivery string) {
	r := harness.External(t, harness.CollectorSpec{Delivery: delivery})
	w1, w2 := r.Worker("w1", harness.SteadyLoad), r.Worker("w2", harness.SteadyLoad)
	for range 3 {
		w1.BeginLog(4000)
		w2.BeginLog(4000)
		r.Server.Stop()
		r.Server.Restart()
		r.Collector.Stop()
		r.Collector.Restart()
		w1.WaitLogged()
		w2.WaitLogged()
	}
	r.Finish(w1, w2)
	r.Check()
}
