package server

import (
	"context"
	"os"
	"testing"

	natsd "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A reader may not publish as a worker or to a worker's inbox, and may not make requests that change the server.
func TestReaderCannotPublish(t *testing.T) {
	for _, stream := range []string{"", "LOGS"} {
		g := newAuthServer(t)
		g.opts.Stream = stream
		path, err := g.tokens.IssueReader()
		testutil.Must(t, err)
		if info, err := os.Stat(path); err != nil || needs.Modes() && info.Mode().Perm() != 0o600 {
			t.Errorf("the token's file: got %v, %v; want mode 0600", info, err)
		}
		token, err := g.tokens.read(ReaderUser)
		testutil.Must(t, err)
		nc, refused := g.connect("w1", token)
		for _, subject := range []string{
			wire.Subject("logs", "etl", "w1"), InboxPrefix("w1") + ".1", "elsewhere", "$JS.API.STREAM.PURGE.LOGS", "$JS.API.STREAM.DELETE.LOGS",
			"$JS.API.STREAM.CREATE.LOGS", "$JS.API.STREAM.UPDATE.LOGS", "$JS.API.STREAM.MSG.DELETE.LOGS", "$JS.API.CONSUMER.CREATE.OTHER.x",
		} {
			testutil.Must(t, nc.Publish(subject, nil))
			await(t, refused, nats.ErrPermissionViolation)
		}
		for _, subject := range []string{">", "_INBOX.>", InboxPrefix("w1") + ".>", "$SYS.>"} {
			if _, err := nc.SubscribeSync(subject); err != nil {
				t.Fatal(err)
			}
			await(t, refused, nats.ErrPermissionViolation)
		}
		if _, err := natsclient.Dial(g.URL(), nats.Token(token+"x")); err == nil {
			t.Error("let in with another token")
		}
	}
}

// A master's own go.mod may select nats-server 2.16, which has other subjects for acknowledgements.
func TestReaderMayAcknowledgeInBothForms(t *testing.T) {
	for _, v2 := range []bool{false, true} {
		srv := natsserver.Start(t, func(o *natsd.Options) {
			o.JetStream = true
			o.StoreDir = t.TempDir()
			o.FeatureFlags = map[string]bool{natsd.FeatureFlagJsAckFormatV2: v2}
			o.Users = []*natsd.User{{Username: "master"}, {Username: "reader", Permissions: readerPermissions("logs", "LOGS")}}
		})
		connect := func(user string) jetstream.JetStream {
			nc := natsclient.Connect(t, srv.ClientURL(), nats.UserInfo(user, ""), nats.CustomInboxPrefix(InboxPrefix(ReaderUser)))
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
