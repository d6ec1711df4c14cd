//go:build unix

package changes

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// cluster starts a cluster of three NATS servers, and returns them and their URLs.
func cluster(t *testing.T) (nodes []*harness.Server, urls string) {
	t.Helper()
	var routes, all []string
	for range 3 {
		routes = append(routes, fmt.Sprintf("nats://127.0.0.1:%d", freeport.Get(t)))
	}
	for i, route := range routes {
		n := harness.StartServer(t, harness.ServerSpec{Store: t.TempDir(), Args: []string{
			"--server_name", fmt.Sprint("n", i), "--cluster_name", "c", "--cluster", route, "--routes", strings.Join(routes, ",")}})
		nodes = append(nodes, n)
		all = append(all, n.URL)
	}
	return nodes, strings.Join(all, ",")
}

// The stream is replicated on three servers. While workers log, its leader is killed, then two servers at once, and then
// each is restarted in turn. Nothing is lost, and the log reports no loss.
func TestClusterServerKillsLoseNoRecord(t *testing.T) {
	long.Full(t)
	long.Costly(t) // leader elections are slow
	t.Parallel()
	r := prepare(t, "stream", "app", "", "--stream-replicas", "3")
	r.server.Stop() // replaced by the cluster
	nodes, urls := cluster(t)
	r.server = &harness.Server{URL: urls}
	r.start()
	w1, w2 := r.worker("w1"), r.worker("w2")
	r.log(w1, 100)

	nc, err := natsclient.Dial(urls, nats.MaxReconnects(-1), nats.ReconnectWait(50*time.Millisecond))
	testutil.Must(r.t, err)
	defer nc.Close()
	js := natsclient.JetStream(nc)
	// settled waits until all the stream's replicas are current, and returns the index of its leader.
	settled := func() (leader int) {
		t.Helper()
		harness.Until(t, "the stream on three servers", func() bool {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			st, err := js.Stream(ctx, "LOGS")
			if err != nil || st.CachedInfo().Cluster == nil {
				return false
			}
			c := st.CachedInfo().Cluster
			current := 0
			for _, peer := range c.Replicas {
				if peer.Current && !peer.Offline {
					current++
				}
			}
			_, err = fmt.Sscanf(c.Leader, "n%d", &leader)
			return err == nil && current == 2
		})
		return leader
	}
	during := func(what func()) {
		t.Helper()
		w1.BeginLog(3000)
		w2.BeginLog(3000)
		what()
		w1.Log(500)
		w2.Log(500)
	}
	for range long.Or(1, 20) {
		leader := nodes[settled()]
		during(leader.Kill)
		leader.Restart()
	}
	leader := settled()
	away := []*harness.Server{nodes[leader], nodes[(leader+1)%3]}
	during(func() { away[0].Kill(); away[1].Kill() })
	away[0].Restart()
	away[1].Restart()
	for _, n := range nodes {
		settled()
		during(n.Stop)
		n.Restart()
	}
	settled()
	r.finish(w1, w2)
	if contains(r.logs[0].Path, "not as the log left it") {
		t.Error("the log takes the stream for another one")
	}
}
