// Package natsserver runs NATS servers in the process of a test.
package natsserver

import (
	"testing"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Start runs a server on loopback until the test ends. change, if it is not nil, sets options.
func Start(t testing.TB, change func(*server.Options)) *server.Server {
	t.Helper()
	opts := &server.Options{Host: "127.0.0.1", Port: -1, NoSigs: true, NoLog: true}
	if change != nil {
		change(opts)
	}
	if opts.Port == -1 && !opts.DontListen { // the kernel may choose a port for which an earlier test has left buffers
		opts.Port = freeport.Get(t)
	}
	var s *server.Server
	// Between fork and exec, another test's child keeps the port's previous listener open.
	testutil.Until(t, "the NATS server to listen", func() bool {
		if s != nil {
			s.Shutdown()
		}
		s = testutil.Value(server.NewServer(opts))
		s.Start()
		return opts.DontListen || s.Addr() != nil
	})
	t.Cleanup(func() { s.Shutdown(); s.WaitForShutdown() })
	if !s.ReadyForConnections(testutil.Timeout) {
		t.Fatal("the NATS server does not get ready")
	}
	return s
}
