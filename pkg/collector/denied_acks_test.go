package collector

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/input/source"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestDeniedAcknowledgementBlocksTheCollector(t *testing.T) {
	s := natsserver.Start(t, func(o *server.Options) {
		narrow := &server.Permissions{Publish: &server.SubjectPermission{Deny: []string{"_INBOX.worker.>"}}}
		o.Users = []*server.User{{Username: "collector", Password: "p", Permissions: narrow}, {Username: "worker", Password: "p"}}
		o.NoAuthUser = "worker"
	})
	c, err := Start(t.Context(), Config{Dir: t.TempDir(), NATS: natsconn.Config{URL: s.ClientURL(), User: "collector", Password: "p"}})
	testutil.Must(t, err)
	defer closeNow(t, c)
	nc := natsclient.Connect(t, s.ClientURL())
	p := (&natsServer{nc: nc}).publisher(t, "etl", "w1")
	p.log(1, record.Info, "l", "m")
	p.send()
	if got := c.Stats().Blocked; got != "" {
		t.Fatalf("got %q after a permitted acknowledgement, want no problem", got)
	}
	batch, payload := p.batch(1, 1)
	const inbox = "_INBOX.worker.any.1z"
	testutil.Must(t, nc.PublishMsg(&nats.Msg{
		Subject: "logs.etl.w1", Reply: inbox, Data: payload, Header: nats.Header{wire.HeaderName: {header(batch)}},
	}))
	testutil.Until(t, "the refusal in the stats", func() bool { return strings.Contains(c.Stats().Blocked, inbox) })
}

func TestOnlyRecentDenialOfAnAcknowledgementCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var acks ackWatch
		deny := func(subject string) { acks.onError(&natsconn.PermissionError{Action: "publish to", Subject: subject}) }
		expect := func(when string, want bool) {
			t.Helper()
			if got := acks.problem(); (got != "") != want {
				t.Errorf("%s: got %q, want a problem: %v", when, got, want)
			}
		}
		acks.onSend([]source.Reply{{Subject: "_INBOX.worker.1"}})
		for _, other := range []string{"logs-levels", "_INBOX.operator.1", ""} {
			deny(other)
			expect("after a denial of "+other, false)
		}
		deny("_INBOX.worker.1")
		time.Sleep(rejectionTTL - time.Second)
		expect("after a denied acknowledgement", true)
		time.Sleep(time.Second)
		expect("once the denials have stopped", false)
	})
}
