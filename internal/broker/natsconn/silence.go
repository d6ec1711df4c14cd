package natsconn

import (
	"net"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
)

// maxSilentSeconds is as long as pings may take to detect a hung server.
const maxSilentSeconds = int32(2 * pingInterval / time.Second)

// A watchedConn closes itself when no byte arrives for maxSilentSeconds. It replaces the limit on unanswered pings, since on
// a slow link a pong waits behind a large message. Pings are still sent, so an idle server is not silent.
type watchedConn struct {
	net.Conn
	received func(bytes int)

	silentSeconds atomic.Int32 // counted, because a deadline would also pass while this process is suspended
	closed        atomic.Bool
}

func watchSilence(conn net.Conn, received func(bytes int)) net.Conn {
	c := &watchedConn{Conn: conn, received: received}
	time.AfterFunc(time.Second, c.tick)
	return c
}

func (c *watchedConn) tick() {
	switch {
	case c.closed.Load():
	case c.silentSeconds.Add(1) >= maxSilentSeconds:
		_ = c.Close() // Read reports it
	default:
		time.AfterFunc(time.Second, c.tick)
	}
}

func (c *watchedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.silentSeconds.Store(0)
		c.received(n)
	}
	if err != nil && c.silentSeconds.Load() >= maxSilentSeconds {
		return n, nats.ErrStaleConnection
	}
	return n, err
}

func (c *watchedConn) Close() error {
	c.closed.Store(true)
	return c.Conn.Close()
}
