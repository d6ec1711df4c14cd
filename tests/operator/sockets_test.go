//go:build integration

package operator

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/admin"
	"github.com/logbraid/logbraid/internal/input/otlpin"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/tests/lib/authority"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestProbesCoverOTLPInput(t *testing.T) {
	s := newSite(t, "direct", &node{name: "single", port: freeport.Get(t)})
	t.Cleanup(s.stopServers)
	s.restart(s.right.with(func(c *setup) { delete(c.roles, "otlp") }))
	options := admin.Options{
		HTTP: fmt.Sprint("127.0.0.1:", freeport.Get(t)),
		OTLP: otlpin.Settings{Listen: "0", User: "otlp", PasswordFile: s.path("password")},
	}
	service, err := admin.Start(testutil.Context(t), collector.Config{Dir: s.path("logs"), NATS: s.login("collector")}, options)
	testutil.Must(t, err)
	t.Cleanup(service.Close)
	s.closeAtEnd(service.Collector.Close)
	await := func(path string, status int, text string) {
		testutil.Until(t, fmt.Sprintf("%s answers %d %s", path, status, text), func() bool {
			response := testutil.Value(http.Get("http://" + options.HTTP + path))
			defer response.Body.Close()
			body := testutil.Value(io.ReadAll(response.Body))
			return response.StatusCode == status && strings.Contains(string(body), text)
		})
	}
	await("/readyz", http.StatusServiceUnavailable, otlpDisconnected)
	await("/livez", http.StatusOK, "ok")
	s.reload(s.right)
	await("/readyz", http.StatusOK, "ok")
}

// runOnSockets runs a table in real time.
func runOnSockets(t *testing.T, table []change, newNodes func(*testing.T) []*node) {
	long.Full(t)
	runTable(t, table, func(t *testing.T, delivery string, scenario func(*site)) {
		t.Parallel()
		scenario(newSite(t, delivery, newNodes(t)...))
	})
}

func TestRefusedSubscriptionsComeBackInCluster(t *testing.T) {
	runOnSockets(t, refusedSubscriptions, func(t *testing.T) (nodes []*node) {
		ports := []int{freeport.Get(t), freeport.Get(t), freeport.Get(t)}
		var routes []string
		for _, port := range ports {
			routes = append(routes, fmt.Sprintf(`"nats://127.0.0.1:%d"`, port))
		}
		for i, port := range ports {
			cluster := fmt.Sprintf(`cluster {name: c, listen: "127.0.0.1:%d", routes: [%s]}`, port, strings.Join(routes, ", "))
			nodes = append(nodes, &node{name: fmt.Sprint("n", i), port: freeport.Get(t), options: cluster})
		}
		return nodes
	})
}

func TestHubRestartsUnderLeafWorker(t *testing.T) {
	stopHub := func(s *site) func() {
		s.nodes[0].stop()
		return func() { s.startNode(s.nodes[0], s.right) }
	}
	table := []change{{name: "hub", apply: stopHub, direct: disconnected, stream: disconnected}}
	runOnSockets(t, table, func(t *testing.T) []*node {
		port := freeport.Get(t)
		hub := fmt.Sprintf(`leafnodes {listen: "127.0.0.1:%d"}`, port)
		leaf := fmt.Sprintf(`leafnodes {remotes: [{url: "nats://operator:pw@127.0.0.1:%d", account: A}]}`, port)
		return []*node{
			{name: "hub", port: freeport.Get(t), options: hub},
			{name: "leaf", port: freeport.Get(t), options: leaf, isLeaf: true},
		}
	})
}

func TestCertificatesAreReplaced(t *testing.T) {
	table := []change{{name: "authority", prepare: useTLS, apply: replaceAuthority, direct: disconnected, stream: disconnected}}
	runOnSockets(t, table, func(t *testing.T) []*node { return []*node{{name: "single", port: freeport.Get(t)}} })
}

// issue gives the "server" or the "client" side a certificate from an authority, and makes it trust only that.
func (s *site) issue(a *authority.Authority, side string) (certFile, keyFile, caFile string) {
	cert, key := a.Issue(s, "127.0.0.1")
	return s.writeFile(side+".pem", cert), s.writeFile(side+".key", key), s.writeFile(side+"-ca.pem", a.PEM)
}

func useTLS(s *site) {
	a := authority.New(s, "old")
	cert, key, ca := s.issue(a, "server")
	s.right.serverOptions = fmt.Sprintf("tls {cert_file: %q, key_file: %q, ca_file: %q, verify: true}", cert, key, ca)
	cert, key, ca = s.issue(a, "client")
	s.client = func(c *natsserver.Config) { c.Cert, c.Key, c.CA = cert, key, ca }
}

func replaceAuthority(s *site) func() {
	a := authority.New(s, "new")
	s.issue(a, "server")
	s.restart(s.right)
	return func() { s.issue(a, "client") }
}
