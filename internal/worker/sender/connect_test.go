package sender

import (
	"log/slog"
	"net"
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/pkg/natsserver"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestConnectWithinDoesNotWaitForASilentServer(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	testutil.Must(t, err)
	defer silent.Close()
	to := Target{NATS: natsserver.Config{URL: "nats://" + silent.Addr().String()}, Diagnostics: slog.New(slog.DiscardHandler)}
	link, ready, err := ConnectWithin(0, to, natsconn.Hooks{})
	testutil.Must(t, err)
	conn, err := silent.Accept()
	testutil.Must(t, err)
	// The first attempt is still in progress: it replies to a late greeting.
	_, _ = conn.Write([]byte("INFO {\"proto\":1}\r\n"))
	if _, err := conn.Read(make([]byte, 1)); err != nil {
		t.Error(err)
	}
	silent.Close()
	conn.Close()
	testutil.Must(t, ready())
	link.Close()

	to.NATS.CA = filepath.Join(t.TempDir(), "missing.pem")
	if _, _, err := ConnectWithin(0, to, natsconn.Hooks{}); err == nil {
		t.Error("a missing certificate file is no error")
	}
}
