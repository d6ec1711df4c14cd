package faults

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// Each server of a NATS cluster has its own host; the collector and one worker share the first. The cables are pulled one at
// a time, which includes the leader's, and then all at once, which leaves no quorum. Nothing is lost, and the collector does
// not mistake the stream for a replaced one.
func TestClusterNetworkPartition(t *testing.T) {
	long.Full(t) // leader elections are slow
	t.Parallel()
	h := newHosts(t, "s", "a", "b", "c")
	middle := h[0]
	middle.forward()
	var cables []*cable
	var routes, urls []string
	for i, server := range h[1:] {
		cables = append(cables, plug(middle, server, i+1))
		server.ip("route", "add", "default", "via", fmt.Sprintf("10.0.%d.1", i+1))
		routes = append(routes, fmt.Sprintf("nats://10.0.%d.2:6222", i+1))
		urls = append(urls, fmt.Sprintf("nats://10.0.%d.2:4222", i+1))
	}
	var nodes []*harness.Server
	for i, server := range h[1:] {
		nodes = append(nodes, harness.StartServer(t, harness.ServerSpec{Port: 4222, Args: []string{"-a", "0.0.0.0", "-js", "-sd", t.TempDir(),
			"--server_name", fmt.Sprint("n", i), "--cluster_name", "c", "--cluster", routes[i], "--routes", strings.Join(routes, ",")}}, server.in()))
	}
	r := harness.ExternalWithServer(nodes[0], harness.CollectorSpec{URL: urls[0], Delivery: "stream", Replicas: 3}, h[1].in())
	spec := harness.WorkerSpec{Ledger: r.Ledgers, Serve: true, Payload: 60, Burst: 20, Every: time.Millisecond}
	w1 := harness.StartWorker(t, "w1", spec, r.Env("w1", "LOGBRAID_NATS_URL="+urls[0]), h[1].in())
	w2 := harness.StartWorker(t, "w2", spec, r.Env("w2", "LOGBRAID_NATS_URL="+strings.Join(urls, ",")), middle.in())
	for range long.Or(1, 20) {
		for _, out := range [][]*cable{cables[:1], cables[1:2], cables[2:], cables} {
			w1.Log(1000)
			w2.Log(1000)
			w1.Flush()
			w2.Flush()
			for _, c := range out {
				c.cut()
			}
			w1.Log(5000)
			w2.Log(5000)
			if len(out) == 1 {
				w2.Flush() // the other two have a majority
			} else {
				harness.Until(t, "the worker to notice that no server is left", func() bool { return !w2.Stats().Connected })
			}
			for _, c := range out {
				c.heal()
			}
		}
	}
	r.Finish(w1, w2)
	r.Check()
	if lines := r.Lines("not as the log left it"); len(lines) > 0 {
		t.Errorf("a false alarm: %s", lines[0])
	}
}
