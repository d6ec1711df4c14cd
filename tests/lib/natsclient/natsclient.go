// Package natsclient is how tests connect to NATS. nats.go waits 2 s for a connection, 5 s for a JetStream call and 10 s for a
// flush, which a busy machine can exceed. Here each waits until the test counts as hung.
package natsclient

import (
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Dial connects, for a caller that expects a refusal or closes the connection itself. An option can set another timeout.
func Dial(url string, options ...nats.Option) (*nats.Conn, error) {
	return nats.Connect(url, append([]nats.Option{nats.Timeout(testutil.Timeout)}, options...)...)
}

// Connect returns a connection that is closed when the test ends.
func Connect(t testing.TB, url string, options ...nats.Option) *nats.Conn {
	t.Helper()
	nc, err := Dial(url, options...)
	testutil.Must(t, err)
	t.Cleanup(nc.Close)
	return nc
}

// JetStream returns a client for nc. A call that is polled, and whose reply may be lost, needs a context with a short deadline.
func JetStream(nc *nats.Conn) jetstream.JetStream {
	return testutil.Value(jetstream.New(nc, jetstream.WithDefaultTimeout(testutil.Timeout)))
}

// Flush waits until the server has processed what was sent on nc.
func Flush(nc *nats.Conn) error { return nc.FlushTimeout(testutil.Timeout) }
