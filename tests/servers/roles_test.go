//go:build integration && unix

package servers

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The two forms of acknowledgement and flow-control subjects. The second is the default from nats-server 2.16 on.
const (
	ackV1 = "feature_flags { js_ack_fc_v2: false }"
	ackV2 = "feature_flags { js_ack_fc_v2: true }"
)

// startRolesWith is startRoles with further configuration.
func startRolesWith(t *testing.T, config, more string) *harness.Server {
	t.Helper()
	dir := t.TempDir()
	testutil.Must(t, os.CopyFS(dir, os.DirFS(shippedPath("."))))
	file := filepath.Join(dir, config)
	testutil.WriteFile(t, file, text(file)+more+"\n")
	spec := harness.ServerSpec{Args: []string{"-c", file, "-m", fmt.Sprint(freeport.Get(t))}}
	return harness.StartServer(t, spec, rolesEnv("STORE_DIR="+strconv.Quote(t.TempDir())))
}

// login returns the settings of a user of nats.conf.
func login(server *harness.Server, user, password string) natsserver.Config {
	return natsserver.Config{URL: server.URL, User: user, Password: password, Inbox: "_INBOX." + user}
}

// connectAs connects as a user of nats.conf.
func connectAs(t *testing.T, server *harness.Server, user, password string) *nats.Conn {
	t.Helper()
	connected := make(chan struct{}, 1)
	nc, err := natsconn.Connect(natsconn.Config{URL: server.URL, User: user, Password: password, Inbox: "_INBOX." + user},
		slog.New(slog.DiscardHandler), natsconn.Hooks{Connected: func(*nats.Conn) { connected <- struct{}{} }})
	testutil.Must(t, err)
	t.Cleanup(nc.Close)
	select {
	case <-connected:
	case <-time.After(harness.HangTimeout):
		t.Fatalf("no connection as %s: %v", user, nc.LastError())
	}
	return nc
}

// isDenied calls do and reports whether it caused a permissions violation. The server sends that error before it replies to
// the flush.
func isDenied(t *testing.T, nc *nats.Conn, do func() error) bool {
	t.Helper()
	before := nc.LastError()
	testutil.Must(t, do())
	testutil.Must(t, nc.FlushTimeout(harness.HangTimeout))
	err := nc.LastError()
	return err != before && errors.Is(err, nats.ErrPermissionViolation)
}

// TestNATSRolePermissions checks the permissions of each user in the shipped configuration.
func TestNATSRolePermissions(t *testing.T) {
	runConcurrently(t, map[string]func(*testing.T){
		"ack v1": func(t *testing.T) { checkRolePermissions(t, startRolesWith(t, "nats.conf", ackV1)) },
		"ack v2": func(t *testing.T) { checkRolePermissions(t, startRolesWith(t, "nats.conf", ackV2)) },
	})
}

func checkRolePermissions(t *testing.T, server *harness.Server) {
	collector := connectAs(t, server, "collector", collectorPassword)
	js := natsclient.JetStream(collector)
	stream := jetstream.StreamConfig{Name: "LOGS", Subjects: []string{"logs.>"}, Discard: jetstream.DiscardNew, MaxBytes: 64 << 20}
	if _, err := js.CreateStream(t.Context(), stream); err != nil {
		t.Fatalf("the collector cannot create the stream: %v", err)
	}
	stream.MaxBytes *= 2
	if _, err := js.UpdateStream(t.Context(), stream); err != nil {
		t.Fatalf("the collector cannot change the stream: %v", err)
	}

	const no, yes = true, false
	for _, tt := range []struct {
		user, password string
		action         string // publish or subscribe
		subject        string
		refused        bool
	}{
		{"w1", w1Password, "publish", "logs.etl.w1", yes},
		{"w1", w1Password, "publish", "logs.etl.w2", no}, // another worker
		{"w1", w1Password, "publish", "logs.trials.w1", no},
		{"w1", w1Password, "publish", "logs.etl.w1.x", no},
		{"w1", w1Password, "publish", "logs.etl", no},
		{"w1", w1Password, "publish", "_INBOX.w1.x", no},
		{"w1", w1Password, "publish", "_INBOX.worker.x", no}, // a forged acknowledgement
		{"w1", w1Password, "publish", "$JS.API.INFO", no},
		{"w1", w1Password, "publish", "$JS.API.STREAM.INFO.LOGS", no},
		{"w1", w1Password, "publish", "$JS.API.STREAM.PURGE.LOGS", no},
		{"w1", w1Password, "publish", "$JS.API.CONSUMER.CREATE.LOGS.x", no},
		{"w1", w1Password, "publish", "$SYS.REQ.SERVER.PING", no},
		{"w1", w1Password, "publish", "logs-levels", no},
		{"w1", w1Password, "publish", "logs-change-levels", no},
		{"w1", w1Password, "subscribe", "_INBOX.w1.x.*", yes},
		{"w1", w1Password, "subscribe", "_INBOX.>", no},
		{"w1", w1Password, "subscribe", "_INBOX.worker.>", no},
		{"w1", w1Password, "subscribe", "logs.>", no},
		{"w1", w1Password, "subscribe", "logs.etl.w1", no},
		{"w1", w1Password, "subscribe", ">", no},
		{"worker", workerPassword, "publish", "logs.trials.4f1c", yes},
		{"worker", workerPassword, "publish", "logs.pricer.4f1c", yes},
		{"worker", workerPassword, "publish", "logs.logbraid.collector", no},
		{"worker", workerPassword, "publish", "$JS.API.STREAM.PURGE.LOGS", no},
		{"worker", workerPassword, "subscribe", "logs.trials.*", no},
		{"worker", workerPassword, "subscribe", "_INBOX.w1.>", no},
		{"collector", collectorPassword, "subscribe", "logs.>", yes},
		{"collector", collectorPassword, "publish", "_INBOX.w1.x", yes},
		{"collector", collectorPassword, "publish", "logs.etl.w1", no},
		{"collector", collectorPassword, "publish", "$JS.API.STREAM.DELETE.LOGS", no},
		{"collector", collectorPassword, "publish", "$JS.API.STREAM.CREATE.OTHER", no},
		{"collector", collectorPassword, "publish", "logs-change-levels", no},
		{"collector", collectorPassword, "subscribe", "_INBOX.w1.>", no},
		{"operator", operatorPassword, "publish", "logs.etl.w1", no},
		{"operator", operatorPassword, "publish", "logs-change-levels", yes},
		{"operator", operatorPassword, "subscribe", "logs.>", yes},
		{"analyst", analystPassword, "subscribe", "logs.etl.*", yes},
		{"analyst", analystPassword, "publish", "logs.etl.w1", no},
		{"analyst", analystPassword, "publish", "_INBOX.w1.x", no},
		{"analyst", analystPassword, "publish", "$JS.API.STREAM.PURGE.LOGS", no},
		{"analyst", analystPassword, "publish", "$JS.API.STREAM.UPDATE.LOGS", no},
		{"analyst", analystPassword, "publish", "$JS.API.STREAM.MSG.DELETE.LOGS", no},
		{"analyst", analystPassword, "publish", "$JS.API.CONSUMER.PAUSE.LOGS.x", no},
		{"analyst", analystPassword, "publish", "$JS.FC.LOGS.x.id", yes},
		{"analyst", analystPassword, "publish", "$JS.FC._.hash.LOGS.x.id", yes},
		{"analyst", analystPassword, "publish", "$JS.FC._.hash.OTHER.x.id", no},
		{"analyst", analystPassword, "publish", "$JS.ACK._.hash.OTHER.x.1.1.1.1.0", no},
		{"analyst", analystPassword, "publish", "$JS.ACK.OTHER.x.LOGS.1.1.1.0", no},
		{"analyst", analystPassword, "subscribe", "_INBOX.collector.>", no},
	} {
		t.Run(tt.user+" "+tt.action+" "+tt.subject, func(t *testing.T) {
			nc := connectAs(t, server, tt.user, tt.password)
			got := isDenied(t, nc, func() error {
				if tt.action == "subscribe" {
					_, err := nc.SubscribeSync(tt.subject)
					return err
				}
				return nc.Publish(tt.subject, nil)
			})
			if got != tt.refused {
				t.Errorf("refused: %t", got)
			}
		})
	}

	// Only the permitted publishes above were stored.
	s, err := js.Stream(t.Context(), "LOGS")
	testutil.Must(t, err)
	info, err := s.Info(t.Context(), jetstream.WithSubjectFilter(">"))
	testutil.Must(t, err)
	if n := info.State.Subjects; len(n) != 3 || n["logs.pricer.4f1c"] != 1 || n["logs.etl.w1"] != 1 || n["logs.trials.4f1c"] != 1 {
		t.Errorf("the stream holds %v", n)
	}

	t.Run("who reads from the stream", func(t *testing.T) {
		for user, password := range map[string]string{"collector": collectorPassword, "analyst": analystPassword} {
			js := natsclient.JetStream(connectAs(t, server, user, password))
			ordered, err := js.OrderedConsumer(t.Context(), "LOGS", jetstream.OrderedConsumerConfig{})
			if err != nil {
				t.Fatalf("%s: %v", user, err)
			}
			durable, err := js.CreateConsumer(t.Context(), "LOGS", jetstream.ConsumerConfig{Durable: user})
			if err != nil {
				t.Fatalf("%s: %v", user, err)
			}
			for kind, c := range map[string]jetstream.Consumer{"ordered": ordered, "durable": durable} {
				m, err := c.Next(jetstream.FetchMaxWait(harness.HangTimeout))
				if err != nil || m.Subject() != "logs.etl.w1" {
					t.Fatalf("%s, %s: %v, %v", user, kind, m, err)
				}
				if kind == "durable" {
					if err := m.DoubleAck(t.Context()); err != nil {
						t.Errorf("%s: %v", user, err)
					}
				}
			}
		}
	})
}

// The built commands run with the shipped roles. A worker whose name matches its credentials is collected. One that
// impersonates another is refused with a helpful message. No program prints a password.
func TestNATSRolesEndToEnd(t *testing.T) {
	t.Parallel()
	server := startRoles(t, "nats.conf")
	s := newDeployment(t, server, user("collector", collectorPassword)...)
	awaitStderr(t, s.collector, "collecting")
	analyst := connectAs(t, server, "analyst", analystPassword)
	heard, err := analyst.SubscribeSync("logs.etl.>")
	testutil.Must(t, err)
	testutil.Must(t, analyst.FlushTimeout(harness.HangTimeout))

	w1 := s.worker("w1", harness.WorkerSpec{Records: 2_000, Payload: 50}, user("w1", w1Password)...)
	replica := s.worker("4f1c", harness.WorkerSpec{Records: 2_000, Payload: 50}, append(user("worker", workerPassword), "LOGBRAID_APP=trials")...)
	liar := s.impostor("w2", user("w1", w1Password)...)
	awaitStderr(t, liar.Process, `does not permit this user to publish to \"logs.etl.w2\": check the user's permissions`)
	s.finishImpostor(liar)
	deaf := harness.StartWorker(t, "w1", harness.WorkerSpec{Serve: true},
		harness.PlainEnv(server.URL, "w1", append(user("w1", w1Password), "LOGBRAID_NATS_INBOX=_INBOX.w9")...))
	awaitStderr(t, deaf.Process, `does not permit this user to subscribe to \"_INBOX.w9.`)
	deaf.Finish()
	if _, err := heard.NextMsg(harness.HangTimeout); err != nil {
		t.Errorf("the analyst hears nothing: %v", err)
	}
	for _, tt := range []struct {
		env          []string
		levels, want string
	}{
		{user("operator", operatorPassword), "x=debug --worker w1", "etl/w1 logs x=debug until "},
		{user("analyst", analystPassword), "reset", `does not permit this user to publish to "logs-change-levels"`},
		{user("operator", operatorPassword), "reset", ""},
	} {
		level := harness.Start(t, harness.Command{Name: "level", Args: append([]string{harness.Program(t, "collector"), "level", "--nats-url", server.URL}, strings.Fields(tt.levels)...), Env: tt.env})
		if level.Wait(); !strings.Contains(level.Output(), tt.want) {
			t.Errorf("level %s, %s:\n%s", tt.levels, tt.env[0], level.Output())
		}
	}
	harness.Until(t, "the worker to log as before", func() bool {
		log, _ := os.ReadFile(filepath.Join(s.dir, "app.jsonl"))
		return strings.Contains(string(log), "level changed back")
	})
	s.end([]string{collectorPassword, analystPassword, workerPassword, w1Password}, w1, replica)
}

// startRoleCollector starts a collector in stream delivery. Its log method then logs as the user w1.
func startRoleCollector(t *testing.T, server *harness.Server, config string) *testCollector {
	t.Helper()
	s := newTestCollector(t, server.URL, "stream")
	s.NATS = login(server, "collector", collectorPassword)
	if config == "partitions.conf" {
		s.Partitions = "0-11/12"
	}
	s.start()
	s.NATS = login(server, "w1", w1Password)
	return s
}

// Each kind of reader works, and the stream is purged after it. No role is violated, not even by an idle collector.
func TestShippedRolesSufficeForStreamDelivery(t *testing.T) {
	long.Costly(t)
	tests := map[string]func(*testing.T){}
	for _, config := range []string{"nats.conf", "partitions.conf"} {
		tests[config+", ack v1"] = func(t *testing.T) { checkRolesSuffice(t, config, ackV1) }
		tests[config+", ack v2"] = func(t *testing.T) { checkRolesSuffice(t, config, ackV2) }
	}
	runConcurrently(t, tests)
}

func checkRolesSuffice(t *testing.T, config, ackForm string) {
	server := startRolesWith(t, config, ackForm)
	s := startRoleCollector(t, server, config)
	var readers []*consumer.Consumer
	for _, cfg := range []consumer.Config{{}, {Durable: "d"}, {Group: "g"}} {
		cfg.Delivery = "stream"
		cfg.NATS = login(server, "analyst", analystPassword)
		c, err := consumer.Start(timeoutContext(t), cfg)
		testutil.Must(t, err)
		t.Cleanup(func() { c.Close() })
		readers = append(readers, c)
	}
	for range 3 {
		s.log(10)
	}
	s.expectRows(30)
	for _, c := range readers {
		readRows(t, c, 30)
		go func() {
			for range c.Records(t.Context()) {
			}
		}()
	}
	harness.Until(t, "a purged stream", func() bool {
		stream := s.running.Stats().Stream
		return stream.Messages == 1 && stream.Last >= 3
	})
	system := connectAs(t, server, "system", operatorPassword)
	harness.Until(t, "the idle collector to sample the workers' subjects", func() bool {
		request := `{"user":"collector","auth":true,"subscriptions":true}`
		reply, err := system.Request("$SYS.REQ.SERVER.PING.CONNZ", []byte(request), harness.HangTimeout)
		testutil.Must(t, err)
		return strings.Contains(string(reply.Data), `"logs.`)
	})
	nc := connectAs(t, server, "collector", collectorPassword)
	lookUp := "$JS.API.STREAM.MSG.GET." + s.running.Stats().Stream.Name
	if isDenied(t, nc, func() error { return nc.Publish(lookUp, nil) }) {
		t.Errorf("the collector may not publish to %s, which it needs when readers have all consumers", lookUp)
	}
	s.stop()
	if output := server.Output(); strings.Contains(output, "Violation") {
		t.Errorf("want no violation in the server's log:\n%s", output)
	}
}

// A leaf node that logs in as a worker's user forwards that user's records, and no other app's.
func TestWorkerRolesBehindLeafNode(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for _, config := range []string{"nats.conf", "partitions.conf"} {
		address := fmt.Sprint("127.0.0.1:", freeport.Get(t))
		hub := startRolesWith(t, config, fmt.Sprintf("leafnodes { listen: %q }", address))
		s := startRoleCollector(t, hub, config)
		for app, credentials := range map[string]string{"etl": "w1:" + w1Password, "trials": "worker:" + workerPassword} {
			leaf := harness.StartServer(t, harness.ServerSpec{
				Config: fmt.Sprintf(`leafnodes { remotes: [{url: "nats-leaf://%s@%s"}] }`, credentials, address),
			})
			name, _, _ := strings.Cut(credentials, ":")
			w := harness.StartWorker(t, "w1", harness.WorkerSpec{Serve: true},
				harness.PlainEnv(leaf.URL, "w1", "LOGBRAID_APP="+app, "LOGBRAID_NATS_INBOX=_INBOX."+name))
			w.Log(100)
			w.Flush()
			if r := w.Finish(); r.Acked != 100 {
				t.Errorf("%s, %s: %d records were acknowledged, want 100", config, name, r.Acked)
			}
			nc := leaf.Connect()
			testutil.Must(t, nc.Publish(map[string]string{"etl": "logs.billing.w1", "trials": "logs.logbraid.w1"}[app], []byte("forbidden")))
			testutil.Must(t, nc.Publish("logs."+app+".w1", []byte("the last of "+app)))
			harness.Until(t, "the leaf node's last record", func() bool { return s.count("the last of "+app) == 1 })
		}
		if n := s.count("forbidden"); n != 0 {
			t.Errorf("%s: the log has %d records of another app, want none", config, n)
		}
	}
}
