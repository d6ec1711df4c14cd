// Package freeport finds ports for servers of tests.
package freeport

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"runtime"
	"testing"
)

// Get returns a loopback TCP port that nobody listens on, kept for this test: the UDP port of the same number stays bound until
// the test ends, and tells other test processes to look elsewhere. A server that is to come back after a while needs one.
//
// It lies below the range from which the kernel takes the ports of listeners that do not ask for one, and the local ports of outgoing
// connections: while a server is down, a client that dials its port again and again could otherwise be given that very port as its own,
// and the server could not come back.
func Get(t testing.TB) int {
	t.Helper()
	for range 1000 {
		port := 12_000 + rand.IntN(20_000)
		address := fmt.Sprintf("127.0.0.1:%d", port)
		claim, err := claimPort(port)
		if err != nil {
			continue
		}
		l, err := net.Listen("tcp", address)
		if err != nil {
			claim.Close()
			continue
		}
		l.Close()
		t.Cleanup(func() { claim.Close() })
		return port
	}
	t.Fatalf("find a free port: none among a thousand")
	return 0
}

func claimPort(port int) (io.Closer, error) {
	if runtime.GOOS == "windows" { // under Wine, Go gets no UDP socket
		return net.Listen("tcp", fmt.Sprintf("127.0.0.2:%d", port))
	}
	return net.ListenPacket("udp", fmt.Sprintf("127.0.0.1:%d", port))
}
