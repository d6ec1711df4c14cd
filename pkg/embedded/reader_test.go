package embedded

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The log directory has everything that a reader needs to connect. It reads live in direct delivery, and from the beginning
// in stream delivery.
func TestReaderConnectsByLogDirectory(t *testing.T) {
	for _, delivery := range []string{collector.DeliveryDirect, collector.DeliveryStream} {
		t.Run(delivery, func(t *testing.T) {
			cfg := testConfig(filepath.Join(t.TempDir(), "logs"))
			cfg.Delivery = delivery
			m := start(t, cfg)
			p, err := m.Publisher("w1")
			testutil.Must(t, err)
			ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
			defer cancel()
			if delivery == collector.DeliveryStream {
				p.Logger("x").Info("before")
				testutil.Must(t, p.Flush(ctx))
			}
			read, err := consumer.ConfigFromEnv(m.ReaderEnv())
			testutil.Must(t, err)
			read.Filter = record.Filter{Loggers: []string{"x"}}
			if delivery == collector.DeliveryStream {
				read.Since = time.Unix(0, 0)
			}
			c, err := consumer.Start(ctx, read)
			testutil.Must(t, err)
			defer c.Close()
			p.Logger("x").Info("after")
			want := []string{"before", "after"}
			if delivery == collector.DeliveryDirect {
				want = want[1:]
			}
			for rec, err := range c.Records(ctx) {
				testutil.Must(t, err)
				if rec.Msg != want[0] || rec.Worker != "w1" {
					t.Fatalf("got %s, want %q", rec.Line, want[0])
				}
				if want = want[1:]; len(want) == 0 {
					break
				}
			}
		})
	}
}

// A reader may not publish as a worker or to a worker's inbox, and may not make requests that change the server.
func TestReaderCannotPublish(t *testing.T) {
	for _, stream := range []string{"", "LOGS"} {
		g := newAuthServer(t)
		g.auth.stream = stream
		path, err := g.auth.issueEscaped(readerUser)
		testutil.Must(t, err)
		if info, err := os.Stat(path); err != nil || needs.Modes() && info.Mode().Perm() != 0o600 {
			t.Errorf("the token's file: got %v, %v; want mode 0600", info, err)
		}
		token, err := g.auth.readToken(readerUser)
		testutil.Must(t, err)
		nc, refused := g.connect("w1", token)
		for _, subject := range []string{
			wire.Subject("logs", "etl", "w1"), inboxPrefix("w1") + ".1", "elsewhere", "$JS.API.STREAM.PURGE.LOGS", "$JS.API.STREAM.DELETE.LOGS",
			"$JS.API.STREAM.CREATE.LOGS", "$JS.API.STREAM.UPDATE.LOGS", "$JS.API.STREAM.MSG.DELETE.LOGS", "$JS.API.CONSUMER.CREATE.OTHER.x",
		} {
			testutil.Must(t, nc.Publish(subject, nil))
			await(t, refused, nats.ErrPermissionViolation)
		}
		for _, subject := range []string{">", "_INBOX.>", inboxPrefix("w1") + ".>", "$SYS.>"} {
			if _, err := nc.SubscribeSync(subject); err != nil {
				t.Fatal(err)
			}
			await(t, refused, nats.ErrPermissionViolation)
		}
		if _, err := natsclient.Dial(g.url(), nats.Token(token+"x")); err == nil {
			t.Error("let in with another token")
		}
	}
}

// A master's own go.mod may select nats-server 2.16, which has other subjects for acknowledgements.
func TestReaderMayAcknowledgeInBothForms(t *testing.T) {
	for _, v2 := range []bool{false, true} {
		srv := natsserver.Start(t, func(o *server.Options) {
			o.JetStream = true
			o.StoreDir = t.TempDir()
			o.FeatureFlags = map[string]bool{server.FeatureFlagJsAckFormatV2: v2}
			o.Users = []*server.User{{Username: "master"}, {Username: "reader", Permissions: readerPermissions("logs", "LOGS")}}
		})
		connect := func(user string) jetstream.JetStream {
			nc := natsclient.Connect(t, srv.ClientURL(), nats.UserInfo(user, ""), nats.CustomInboxPrefix(inboxPrefix(readerUser)))
			return natsclient.JetStream(nc)
		}
		ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
		t.Cleanup(cancel)
		master := connect("master")
		testutil.Value(master.CreateStream(ctx, jetstream.StreamConfig{Name: "LOGS", Subjects: []string{"logs.>"}}))
		testutil.Value(master.Publish(ctx, "logs.etl.w1", nil))
		c := testutil.Value(connect("reader").CreateConsumer(ctx, "LOGS", jetstream.ConsumerConfig{Durable: "d"}))
		m := testutil.Value(c.Next(jetstream.FetchContext(ctx)))
		if err := m.DoubleAck(ctx); err != nil {
			t.Errorf("acknowledge on %s: %v", m.Reply(), err)
		}
	}
}
