// Package freeport finds free ports for test servers.
package freeport

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"runtime"
	"sync"
	"syscall"
	"testing"
)

// Get returns a free loopback TCP port and reserves it for this test, as a server that restarts requires. The reservation is
// the UDP port with the same number: it stays bound until the test ends, so other test processes skip it.
//
// The port is below the kernel's ephemeral range. Otherwise, while the server is down, a client that keeps dialing it could
// get that same port as its local port, and the server could not restart.
func Get(t testing.TB) int {
	t.Helper()
	port, reservation, err := Reserve()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { reservation.Close() })
	return port
}

// tried keeps a process from getting a port twice. A worker would deliver the buffers that an earlier test has left for it.
var tried sync.Map

// Reserve is Get for a caller that closes the reservation itself.
func Reserve() (int, io.Closer, error) {
	for range 1000 {
		port := 12_000 + rand.IntN(20_000)
		if _, seen := tried.LoadOrStore(port, true); seen {
			continue
		}
		claim, err := claimPort(port)
		if err != nil {
			continue
		}
		if !canListen(port) {
			claim.Close()
			continue
		}
		return port, claim, nil
	}
	return 0, nil, errors.New("find a free port: none among a thousand")
}

// canListen tries the port. No process is forked meanwhile: until its exec it would hold the listener, and the port with it.
func canListen(port int) bool {
	if runtime.GOOS != "darwin" { // there package net takes this lock itself, and it is not reentrant
		syscall.ForkLock.RLock()
		defer syscall.ForkLock.RUnlock()
	}
	l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	return err == nil && l.Close() == nil
}

func claimPort(port int) (io.Closer, error) {
	if runtime.GOOS == "windows" { // Go cannot open a UDP socket under Wine
		return net.Listen("tcp", fmt.Sprintf("127.0.0.2:%d", port))
	}
	return net.ListenPacket("udp", fmt.Sprintf("127.0.0.1:%d", port))
}
