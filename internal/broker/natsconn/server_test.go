package natsconn

import (
	"crypto/tls"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/authority"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// hookCalls collects the calls to the hooks.
type hookCalls struct {
	connected, disconnected, closed chan struct{}
	errors                          chan error
}

// discardLogger discards the connection's log.
var discardLogger = slog.New(slog.DiscardHandler)

func newHookCalls() *hookCalls {
	c := func() chan struct{} { return make(chan struct{}, 100) }
	return &hookCalls{c(), c(), c(), make(chan error, 1000)}
}

func (e *hookCalls) hooks() Hooks {
	put := func(c chan struct{}) func(*nats.Conn) { return func(*nats.Conn) { c <- struct{}{} } }
	return Hooks{
		Connected:    put(e.connected),
		Closed:       put(e.closed),
		Disconnected: func(*nats.Conn, error) { e.disconnected <- struct{}{} },
		Error: func(_ *nats.Conn, err error) {
			select {
			case e.errors <- err:
			default:
			}
		},
	}
}

func wait[T any](t *testing.T, what string, c <-chan T) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(2 * time.Minute):
		t.Fatalf("no %s", what)
		panic("unreachable")
	}
}

// connect fails the test unless the connection is established and completes a round trip.
func connect(t *testing.T, cfg Config) (*nats.Conn, *hookCalls) {
	t.Helper()
	ev := newHookCalls()
	nc, err := Connect(cfg, discardLogger, ev.hooks())
	testutil.Must(t, err)
	t.Cleanup(nc.Close)
	wait(t, "connection", ev.connected)
	testutil.Must(t, nc.FlushTimeout(2*time.Minute))
	return nc, ev
}

func write(t *testing.T, path, text string) string {
	t.Helper()
	if !filepath.IsAbs(path) {
		path = filepath.Join(t.TempDir(), path)
	}
	testutil.WriteFile(t, path, text)
	return path
}

// serverTLS configures a server with a certificate for 127.0.0.1.
func serverTLS(t *testing.T, a *authority.Authority) func(*server.Options) {
	t.Helper()
	cert, key := a.Issue(t, "127.0.0.1")
	pair, err := tls.X509KeyPair([]byte(cert), []byte(key))
	testutil.Must(t, err)
	return func(o *server.Options) {
		o.TLSTimeout = 5
		o.TLS = true
		o.TLSConfig = &tls.Config{Certificates: []tls.Certificate{pair}}
	}
}
