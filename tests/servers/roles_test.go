//go:build unix

package servers

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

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
	t.Parallel()
	server := startRoles(t, "nats.conf")
	collector := connectAs(t, server, "collector", collectorPassword)
	js, err := jetstream.New(collector)
	testutil.Must(t, err)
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
		{"worker", workerPassword, "publish", "logs.etl.w1", no},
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
	if n := info.State.Subjects; len(n) != 2 || n["logs.etl.w1"] != 1 || n["logs.trials.4f1c"] != 1 {
		t.Errorf("the stream holds %v", n)
	}

	t.Run("who reads from the stream", func(t *testing.T) {
		for user, password := range map[string]string{"collector": collectorPassword, "analyst": analystPassword} {
			js, err := jetstream.New(connectAs(t, server, user, password))
			testutil.Must(t, err)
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
	awaitStderr(t, liar.Process, `does not permit this user to publish to \"logs.etl.w2\": check the user's permissions, and LOGBRAID_APP, LOGBRAID_WORKER`)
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
