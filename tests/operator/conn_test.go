//go:build integration

package operator

import (
	"bytes"
	"context"
	"net"
)

// A bufferedConn does not block its writer. On a bare pipe, client and server can both be writing under a mutex, and waiting for
// a mutex stops the virtual clock.
type bufferedConn struct {
	net.Conn
	writes chan []byte
	open   context.Context
	cancel context.CancelFunc
}

func newBufferedConn(conn net.Conn) net.Conn {
	c := &bufferedConn{Conn: conn, writes: make(chan []byte, 1024)}
	c.open, c.cancel = context.WithCancel(context.Background())
	go c.forward()
	return c
}

func (c *bufferedConn) forward() {
	for {
		select {
		case p := <-c.writes:
			if _, err := c.Conn.Write(p); err != nil {
				return // Read reports it
			}
		case <-c.open.Done():
			return
		}
	}
}

func (c *bufferedConn) Write(p []byte) (int, error) {
	select {
	case c.writes <- bytes.Clone(p):
		return len(p), nil
	case <-c.open.Done():
		return 0, net.ErrClosed
	}
}

func (c *bufferedConn) Close() error {
	c.cancel()
	return c.Conn.Close()
}
