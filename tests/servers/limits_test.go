//go:build integration && unix

package servers

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/tests/lib/authority"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func account(limits string) string {
	return "accounts { A { jetstream {" + limits + "}, users: [{user: u, password: p}] } }\nno_auth_user: u"
}

func TestServerLimitsAreReported(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		config, delivery, names string
		replicas                int
	}{
		{"max_subscriptions: 10", "stream", "raise max_subscriptions", 1},
		{"max_subscriptions: 3", "direct", "raise max_subscriptions", 1},
		{"no_header_support: true", "direct", "no_header_support", 1},
		{"max_payload: 1024", "direct", "raise its max_payload", 1},
		{account("max_consumers: 2"), "stream", "needs 3: raise max_consumers", 1},
		{account("max_file: 512M"), "stream", "LOGBRAID_STREAM_MAX_BYTES", 1},
		{account("disk_max_stream_bytes: 64M"), "stream", "LOGBRAID_STREAM_MAX_BYTES", 1},
		{"", "stream", "LOGBRAID_STREAM_REPLICAS", 3},
	} {
		url := serve(t, tt.config).URL
		s := newTestCollector(t, url, tt.delivery)
		s.Stream.Replicas = tt.replicas
		s.expectStartFails(tt.names)
		noStream(t, url)
	}
}

func TestServerConnectionLimitIsReported(t *testing.T) {
	t.Parallel()
	server := serve(t, "max_connections: 1")
	harness.Until(t, "the only connection", func() bool { // the harness may still have it
		nc, err := natsclient.Dial(server.URL)
		if err == nil {
			t.Cleanup(nc.Close)
		}
		return err == nil
	})
	newTestCollector(t, server.URL, "direct").expectStartRetries("max_connections")
}

func noStream(t *testing.T, url string) {
	t.Helper()
	if _, err := jetStream(t, url).Stream(timeoutContext(t), "LOGS"); !errors.Is(err, jetstream.ErrStreamNotFound) {
		t.Errorf("a refused start has left a stream that acknowledges records: %v", err)
	}
}

func TestSupportedServerSetups(t *testing.T) {
	runConcurrently(t, map[string]func(*testing.T){
		"server limits": func(t *testing.T) {
			newTestCollector(t, serve(t, "max_subscriptions: 24\n"+`jetstream { limits { max_request_batch: 10, duplicate_window: "2s" } }`).URL, "stream").checkEndToEnd()
		},
		"inactive threshold": func(t *testing.T) {
			url := serve(t, "").URL
			_, err := jetStream(t, url).CreateStream(timeoutContext(t), jetstream.StreamConfig{Name: "LOGS", Subjects: []string{"logs.>"},
				Discard: jetstream.DiscardNew, ConsumerLimits: jetstream.StreamConsumerLimits{InactiveThreshold: 30 * time.Second},
				Metadata: map[string]string{"made-by": "logbraid"}})
			testutil.Must(t, err)
			newTestCollector(t, url, "stream").checkEndToEnd()
		},
		"websocket": func(t *testing.T) {
			address := fmt.Sprint("127.0.0.1:", freeport.Get(t))
			serve(t, fmt.Sprintf("websocket { listen: %q, no_tls: true }", address))
			newTestCollector(t, "ws://"+address+"/nats", "direct").checkEndToEnd()
		},
		"TLS first":                 tlsFirst,
		"domain":                    domain,
		"silent subscriber, direct": func(t *testing.T) { wildcardSubscriber(t, serve(t, ""), "direct") },
		"silent subscriber, stream": func(t *testing.T) { wildcardSubscriber(t, serve(t, ""), "stream") },
		"silent subscriber and no JetStream": func(t *testing.T) {
			long.Costly(t)
			wildcardSubscriber(t, harness.StartServer(t, harness.ServerSpec{}), "direct")
		},
		"no quorum": noQuorum,
	})
}

func wildcardSubscriber(t *testing.T, server *harness.Server, delivery string) {
	nc := server.Connect()
	_, err := nc.SubscribeSync(">")
	testutil.Must(t, errors.Join(err, natsclient.Flush(nc)))
	newTestCollector(t, server.URL, delivery).checkEndToEnd()
}

func tlsFirst(t *testing.T) {
	ca := authority.New(t, "ca")
	dir := t.TempDir()
	cert, key := ca.Issue(t, "127.0.0.1")
	for name, pem := range map[string]string{"ca": ca.PEM, "cert": cert, "key": key} {
		testutil.WriteFile(t, filepath.Join(dir, name), pem)
	}
	s := newTestCollector(t, serve(t, fmt.Sprintf(`tls { cert_file: "%s/cert", key_file: "%[1]s/key", handshake_first: true }`, dir)).URL, "direct")
	s.NATS.CA = dir + "/ca"
	s.expectStartRetries("LOGBRAID_NATS_TLS_FIRST")
	s.NATS.TLSFirst = true
	s.checkEndToEnd()
}

func domain(t *testing.T) {
	address := fmt.Sprint("127.0.0.1:", freeport.Get(t))
	serve(t, fmt.Sprintf("jetstream { domain: hub }\nleafnodes { listen: %q }", address))
	leaf := harness.StartServer(t, harness.ServerSpec{Config: fmt.Sprintf(`leafnodes { remotes: [{url: "nats://%s"}] }`, address)})
	s := newTestCollector(t, leaf.URL, "stream")
	s.expectStartRetries("LOGBRAID_NATS_DOMAIN")
	s.NATS.Domain = "hub"
	s.checkEndToEnd()
}

// Direct delivery needs no JetStream, unless the log has had a stream, which may hold records.
func noQuorum(t *testing.T) {
	long.Costly(t)
	alone := serve(t, fmt.Sprintf("server_name: n1\n"+`cluster { name: c, listen: "127.0.0.1:%d", routes: ["nats://127.0.0.1:%d"] }`, freeport.Get(t), freeport.Get(t)))
	s := newTestCollector(t, alone.URL, "direct")
	s.checkEndToEnd()
	s.stop()
	s = newTestCollector(t, serve(t, "").URL, "stream").start()
	s.stop()
	s.NATS.URL = alone.URL
	s.Delivery = "direct"
	s.expectStartRetries("must be read first")
}

func TestOverlappingCollectorDetectedAcrossInboxes(t *testing.T) {
	t.Parallel()
	url := serve(t, "").URL
	first, second := newTestCollector(t, url, "direct"), newTestCollector(t, url, "direct")
	first.NATS.Inbox, second.NATS.Inbox = "_INBOX_a", "_INBOX_b"
	first.start()
	second.expectStartFails(first.Dir)
}

// A frozen rival is as silent as any subscriber. It is found when it wakes up.
func TestOverlappingCollectorDetectedAfterFreeze(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	url := serve(t, "").URL
	first := harness.StartCollector(t, harness.CollectorSpec{URL: url, Dir: t.TempDir()})
	first.Pause()
	second := newTestCollector(t, url, "direct").start()
	first.Continue()
	harness.Until(t, "the rival to be named", func() bool { return strings.Contains(second.running.Stats().Blocked, first.Dir) })
}

func TestDuplicateWindowOfAnOlderStreamShrinks(t *testing.T) {
	t.Parallel()
	s := newTestCollector(t, serve(t, "").URL, "stream")
	for _, window := range []time.Duration{2 * time.Minute, 0} {
		s.Stream.Duplicates = window
		s.start().stop()
		st, err := jetStream(t, s.NATS.URL).Stream(timeoutContext(t), "LOGS")
		testutil.Must(t, err)
		if got := st.CachedInfo().Config.Duplicates; got != cmp.Or(window, 10*time.Second) {
			t.Errorf("set to %s, the window is %s", window, got)
		}
	}
}
