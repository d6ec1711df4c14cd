package control

import (
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestClosedConnectionIsReplaced(t *testing.T) {
	s := natsserver.Start(t, func(*server.Options) {})
	responder := natsclient.Connect(t, s.ClientURL())
	testutil.Value(responder.Subscribe("logs-stats", func(m *nats.Msg) { _ = m.Respond([]byte("{}")) }))
	testutil.Must(t, natsclient.Flush(responder))
	c := &Client{NATS: &consumer.Config{}}
	c.NATS.NATS.URL = s.ClientURL()
	defer c.Close()
	testutil.Value(c.Reports(testutil.Context(t)))

	c.conn.conn.Close() // as nats.go does after a protocol error
	if reports, err := c.Reports(testutil.Context(t)); err != nil || len(reports) != 1 {
		t.Errorf("got %d reports and error %v, want one report", len(reports), err)
	}
}
