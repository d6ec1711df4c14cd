package natsconn

import (
	"fmt"
	"net"
	"strings"
	"syscall"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/authority"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestWebsocketDeadlineEndsOnlyAStalledHandshake(t *testing.T) {
	t.Parallel()
	ca := authority.New(t, "ca")
	s := natsserver.Start(t, func(o *server.Options) {
		serverTLS(t, ca)(o)
		o.Websocket = server.WebsocketOpts{Host: "127.0.0.1", Port: -1, TLSConfig: o.TLSConfig}
	})
	file := write(t, "worker", s.WebsocketURL()+"\n"+ca.PEM)
	healthy, healthyCalls := connect(t, Config{URLFile: file, CA: file})

	frozen := testutil.Value(net.Listen("tcp", "127.0.0.1:0")) // only the kernel answers
	calls := newHookCalls()
	returned := make(chan *nats.Conn, 1)
	go func() {
		returned <- testutil.Value(Connect(Config{URL: "wss://" + frozen.Addr().String()}, discardLogger, calls.hooks()))
	}()
	defer wait(t, "return from Connect", returned).Close()
	defer frozen.Close()
	if got := wait(t, "error", calls.errors).Error(); !strings.Contains(got, "no greeting") || strings.Contains(got, "TLS_FIRST") {
		t.Errorf("got %q, want a missing greeting, without advice on TLS_FIRST", got)
	}

	// The first connection's deadline was earlier, so it has passed too.
	testutil.Must(t, healthy.FlushTimeout(testutil.Timeout))
	if len(healthyCalls.disconnected) > 0 {
		t.Error("the established connection was lost")
	}
}

// A server that refuses a password can close the connection between the client's two frames.
func TestHangUpAfterWebsocketUpgradeBlamesNoCertificate(t *testing.T) {
	failedWrite := &net.OpError{Op: "write", Err: syscall.EPIPE}
	err := fmt.Errorf("%w: connection closed by remote after TLS handshake: %w", nats.ErrTLS, failedWrite)
	for _, websocket := range []bool{true, false} {
		nc := &nats.Conn{Opts: nats.Options{CustomDialer: &dialer{websocket: websocket}}}
		got := config{}.explainError(nil, new(eventHandler).explainAttempt(nc, err)).Error()
		if strings.Contains(got, "credentials") != websocket || strings.Contains(got, "certificate") == websocket {
			t.Errorf("with WebSocket %t: got %q, want the credentials blamed with it, and the certificate without", websocket, got)
		}
	}
}
