package faults

import (
	"fmt"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// Two masters with the same app and worker names are leaf nodes of one hub, where a collector receives from both. The hub is
// killed, hangs, or has its cable pulled. The workers keep logging, and each master's log has exactly its own workers'
// records and reports no loss.
func TestHubOutage(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	t.Run("killed", func(t *testing.T) {
		t.Parallel()
		checkHubOutage(t, nil, nil, func(hub *harness.Server) (back func()) { hub.Kill(); return hub.Restart })
	})
	t.Run("hangs", func(t *testing.T) {
		t.Parallel()
		checkHubOutage(t, nil, nil, func(hub *harness.Server) (back func()) { hub.Pause(); return hub.Continue })
	})
	t.Run("cut off", func(t *testing.T) {
		t.Parallel()
		h := newHosts(t, "m", "h")
		cable := plug(h[0], h[1], 1)
		checkHubOutage(t, h[0], h[1], func(*harness.Server) (back func()) { cable.cut(); return cable.heal })
	})
}

func checkHubOutage(t *testing.T, masters, at *host, away func(*harness.Server) (back func())) {
	ip, here, there := "127.0.0.1", harness.Env(), harness.Env()
	if at != nil {
		ip, here, there = "10.0.1.2", masters.in(), at.in()
	}
	leaf := fmt.Sprintf("%s:%d", ip, freeport.Get(t))
	hub := harness.StartServer(t, harness.ServerSpec{Config: "leafnodes {listen: " + leaf + ", authorization {user: m, password: secret}}"}, there)
	reader := harness.StartCollector(t, harness.CollectorSpec{URL: hub.URL, Dir: t.TempDir()}, there)
	var rigs []*harness.Rig
	var workers []*harness.Worker
	for _, delivery := range []string{"direct", "stream"} {
		r := harness.Embedded(t, harness.MasterSpec{Delivery: delivery, Hub: "nats-leaf://m:secret@" + leaf}, here)
		rigs, workers = append(rigs, r), append(workers, harness.StartWorker(t, "w1", harness.WorkerSpec{Ledger: r.Ledgers, Serve: true, Payload: 60}, r.Env("w1"), here))
	}
	log := func(n int) {
		t.Helper()
		for i, w := range workers {
			w.Log(n)
			rigs[i].WaitWritten(w)
		}
	}
	// awaitHub waits until the hub's collector has caught up with both masters, and returns how many records it has missed.
	awaitHub := func() (missed uint64) {
		t.Helper()
		harness.Until(t, "the hub to hear both masters", func() bool {
			log(1)
			stats := reader.Stats()
			missed = stats.Lost
			return stats.Logged == rigs[0].Collector.Stats().Logged+rigs[1].Collector.Stats().Logged
		})
		return missed
	}
	missed := awaitHub()
	log(20_000)
	if now := awaitHub(); now != missed {
		t.Errorf("the hub missed %d records while it was there", now-missed)
	}
	back := away(hub)
	log(20_000)
	back()
	awaitHub()
	for i, r := range rigs {
		r.Finish(workers[i])
		r.Check()
	}
}
