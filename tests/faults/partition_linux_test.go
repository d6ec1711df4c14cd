package faults

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// The workers, the NATS server and the collector run on three hosts, which are network namespaces. Both cables are pulled
// under load: once until the programs notice, and once too briefly for that. The long suite also pulls them one at a time.
// No record is lost, duplicated or reordered.
func TestNetworkPartition(t *testing.T) {
	long.Costly(t)
	harness.EachDelivery(t, networkPartition)
}

func networkPartition(t *testing.T, delivery string) {
	h := newHosts(t, "w", "n", "c")
	atWorkers, atCollector := plug(h[0], h[1], 1), plug(h[2], h[1], 2)
	server := harness.StartServer(t, harness.ServerSpec{Args: []string{"-a", "0.0.0.0", "-js", "-sd", t.TempDir()}}, h[1].in())
	url := func(net int) string { return fmt.Sprintf("nats://10.0.%d.2:%d", net, server.Port) }
	r := harness.ExternalWithServer(server, harness.CollectorSpec{URL: url(2), Delivery: delivery}, h[2].in())
	var workers []*harness.Worker
	for _, name := range []string{"w1", "w2"} {
		workers = append(workers, harness.StartWorker(t, name, harness.WorkerSpec{Ledger: r.Ledgers, Serve: true, Payload: 60, Burst: 5, Every: 2 * time.Millisecond},
			r.Env(name, "LOGBRAID_NATS_URL="+url(1)), h[0].in()))
	}
	type cut struct {
		cables  []*cable
		noticed bool // wait until the programs notice
	}
	everything := []*cable{atWorkers, atCollector}
	cuts := []cut{{everything, true}, {everything, false}}
	if long.Wanted() {
		cuts = append(cuts, cut{everything[:1], true}, cut{everything[1:], true}, cut{everything[:1], false}, cut{everything[1:], false})
	}
	for _, c := range cuts {
		for _, w := range workers {
			w.BeginLog(2000)
		}
		for _, cable := range c.cables {
			cable.cut()
		}
		for _, w := range workers {
			w.WaitLogged() // the buffers have room
		}
		harness.Until(t, "everybody behind a cable to notice that it is out", func() bool {
			return !c.noticed ||
				(!slices.Contains(c.cables, atCollector) || !r.Collector.Stats().Connected) &&
					(!slices.Contains(c.cables, atWorkers) || !workers[0].Stats().Connected && !workers[1].Stats().Connected)
		})
		for _, cable := range c.cables {
			cable.heal()
		}
		for _, w := range workers {
			w.Flush()
		}
	}
	r.Finish(workers...)
	r.Check()
}
