package publisher_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// An account's payload limit may be lower than the one that the server announces. The server then drops the connection, and
// nats.go closes it permanently. The publisher opens a new one, and sends smaller messages.
func TestBatchesShrinkToAccountPayloadLimit(t *testing.T) {
	b := startServer(t)
	b.stop()
	b.startLimited(64 << 10)
	c := startCollector(t, b, nil, nats.UserInfo("w", "w"))
	for range 5 { // whether the publisher receives the reason is a race
		p := newBackloggedPublisher(t, b)
		mustClose(t, p)
		if r := c.check(p); len(r.lines) != 3000 {
			t.Errorf("got %d lines, want 3000", len(r.lines))
		}
	}
}

// An operator lowers the limit while publishers are connected.
func TestBatchesShrinkWhenPayloadLimitDrops(t *testing.T) {
	b := startServer(t)
	b.stop()
	b.startLimited(1 << 20)
	p := newBackloggedPublisher(t, b)
	testutil.Until(t, "the publisher is connected", func() bool { return p.Stats().Connected })
	b.configure(limitedAccount(32 << 10))
	c := startCollector(t, b, nil, nats.UserInfo("w", "w"))
	mustClose(t, p)
	if r := c.check(p); len(r.lines) != 3000 {
		t.Errorf("got %d lines, want 3000", len(r.lines))
	}
}

// newBackloggedPublisher returns a publisher with full batches to send.
func newBackloggedPublisher(t *testing.T, b *natsServer) *publisher.Publisher {
	t.Helper()
	cfg := config(b)
	cfg.NATS.User, cfg.NATS.Password = "w", "w"
	cfg.Batch = 512 << 10
	publisher.SetAckTimeout(&cfg, 50*time.Millisecond)
	p := open(t, cfg)
	for i := range 3000 {
		p.Logger("test").Info(fmt.Sprint(i, strings.Repeat("m", 300)))
	}
	return p
}

// startLimited starts a server whose account has a lower payload limit than the server announces.
func (b *natsServer) startLimited(maxBytes int) {
	b.t.Helper()
	b.conf = filepath.Join(b.t.TempDir(), "nats.conf")
	b.configure(limitedAccount(maxBytes))
}

func limitedAccount(maxBytes int) string {
	return fmt.Sprintf("{ users: [{user: w, password: w}], limits: {max_payload: %d} }", maxBytes)
}

// configure gives the server one account, and starts it if it is not running.
func (b *natsServer) configure(account string) {
	b.t.Helper()
	text := fmt.Sprintf("host: 127.0.0.1\nport: %d\naccounts { A %s }\n", b.port, account)
	testutil.WriteFile(b.t, b.conf, text)
	if b.srv.Running() {
		testutil.Must(b.t, b.srv.Reload())
		return
	}
	opts, err := server.ProcessConfigFile(b.conf)
	testutil.Must(b.t, err)
	opts.NoSigs, opts.NoLog = true, true
	b.srv = natsserver.Start(b.t, func(o *server.Options) { *o = *opts })
}
