package natsconn

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync/atomic"

	"github.com/nats-io/nats.go"
)

// dialer makes the connection's network connections, TCP or in-process. That
// makes it the place where settings that nats.go fixes at Connect are read
// afresh. nats.go calls it from one goroutine at a time, holding the
// connection's lock, before it reads any of them for the attempt.
type dialer struct {
	cfg               config
	tls               *tls.Config // handed to nats.go, which clones it after each dial
	secure, websocket bool
	next              int                       // rotates over the URL file's servers
	conn              atomic.Pointer[nats.Conn] // set once Connect has returned
	last              net.Conn                  // of the attempt before
	events            *events
	dialing           func() // see Hooks.Dialing
}

// tellHandshake is called before each round of attempts. nats.go tells why a dial
// failed and why a credential was refused, but of a TLS handshake that fails when
// it reconnects it only keeps the reason: a program whose certificate expired, or
// whose server got another, would try for ever and never say why.
func (d *dialer) tellHandshake() {
	nc := d.conn.Load()
	if nc == nil {
		return
	}
	if err := nc.LastError(); errors.Is(err, nats.ErrTLS) || errors.Is(err, nats.ErrSecureConnWanted) || errors.Is(err, nats.ErrSecureConnRequired) {
		d.events.failed(nc, nil, err)
	}
}

// attempt begins an attempt to connect. When a handshake fails as it reconnects, nats.go drops the socket without
// closing it; it would stay open, here and in the server, until the garbage collector finds it.
func (d *dialer) attempt(open func() (net.Conn, error)) (conn net.Conn, err error) {
	if d.last != nil {
		_ = d.last.Close() // closed already, unless its handshake failed
	}
	if d.dialing != nil {
		d.dialing()
	}
	d.refreshNKey()
	d.last = nil
	if conn, err = open(); err == nil {
		d.last = conn
	}
	return conn, err
}

// Dial implements nats.CustomDialer.
func (d *dialer) Dial(network, address string) (net.Conn, error) {
	return d.attempt(func() (net.Conn, error) { return d.dial(network, address) })
}

// dial dials the address that nats.go chose. With a URL file the file decides, each time.
func (d *dialer) dial(network, address string) (net.Conn, error) {
	nd := net.Dialer{Timeout: connectTimeout, KeepAliveConfig: keepAlive}
	if d.cfg.URLFile == "" {
		return nd.Dial(network, address)
	}
	s, err := d.cfg.servers()
	if err != nil {
		return nil, fmt.Errorf("read NATS servers: %w", err)
	}
	u := s.urls[d.next%len(s.urls)]
	d.next++
	if isWebsocket(u) != d.websocket || s.secure() && !d.secure {
		return nil, errors.New("read NATS servers: the URL scheme in the file changed; restart to use it")
	}
	// The certificate must carry the name of the server that is dialled
	// now, not of the one that the file named at the start.
	d.tls.ServerName = u.Hostname()
	if nc := d.conn.Load(); nc != nil && nc.Opts.TLSConfig == nil && !d.websocket {
		nc.Opts.TLSConfig = d.tls // in case the server requires TLS; after Connect, this does not demand it
	}
	conn, err := nd.Dial(network, u.Host)
	if err != nil {
		return nil, err
	}
	if err := d.cfg.checkMaster(s); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

// InProcessConn implements nats.InProcessConnProvider.
func (d *dialer) InProcessConn() (net.Conn, error) {
	return d.attempt(d.cfg.InProcess.InProcessConn)
}

// refreshNKey follows a seed file that came to hold another key. The signature
// is made from the file as it stands, so the public key must come from it too,
// and nats.go has a callback for the first only. Its options may be written
// here, and only here: the connection's lock is held by our caller.
func (d *dialer) refreshNKey() {
	nc := d.conn.Load()
	if nc == nil || d.cfg.NKey == "" {
		return
	}
	if public, err := publicKey(d.cfg.NKey); err == nil {
		nc.Opts.Nkey = public
	}
}
