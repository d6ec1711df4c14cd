package natsconn

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"time"

	"github.com/nats-io/nats.go"
)

// ErrNotConfigured comes from [Connect] when the configuration names no server.
var ErrNotConfigured = errors.New("no NATS server is configured (set LOGBRAID_NATS_URL)")

// Why each differs from nats.go's default stands beside it; the measurements
// are those of nats.go v1.55.
const (
	// A server that hangs is noticed after at most two intervals: one for the
	// ping, one for the missing answer.
	pingInterval   = 5 * time.Second
	maxPingsOut    = 1
	flusherTimeout = 2 * time.Second // default: 1 minute in write(2)
	connectTimeout = 2 * time.Second // dial, then TLS and handshake

	// The delays are "full jitter": anything between zero and a bound that
	// doubles, so that a thousand workers do not come back in step.
	firstDelay       = 50 * time.Millisecond
	capDelayLoopback = time.Second // a local server restarts at once
	capDelay         = 5 * time.Second
)

// keepAlive has the kernel notice that a host is gone, or the way to it, within 14
// seconds. That costs the process nothing, however long the connection is idle.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 5 * time.Second, Interval: 3 * time.Second, Count: 3}

// Connect returns a connection that is either established or on its way: when
// the server cannot be reached, or refuses the credentials, attempts go on in
// the background for ever, and log and hooks tell how they fare. An error means that
// the configuration is not usable; it is a [problem.List] where a setting is to
// blame.
//
// The connection buffers nothing while it is down: Publish then fails with
// nats.ErrReconnectBufExceeded. Close it with [Close]; nc.Drain would discard
// what it holds when it is called while disconnected.
func Connect(cfg Config, log *slog.Logger, hooks Hooks) (*nats.Conn, error) {
	if !cfg.Configured() {
		return nil, ErrNotConfigured
	}
	if err := Problems(cfg).Err(); err != nil {
		return nil, err
	}
	cfg = WithAbsolutePaths(cfg)
	e := &events{log: log, hooks: hooks, joins: Joins(cfg), over: make(chan struct{})}
	var pin []nats.Option
	if e.joins {
		var err error
		if cfg, pin, err = joined(cfg); err != nil {
			return nil, err
		}
	}
	c := config{cfg}
	d := &dialer{cfg: c, events: e, dialing: hooks.Dialing}
	opts, list, err := options(c, d)
	if err != nil {
		return nil, err
	}
	nc, err := nats.Connect(list, slices.Concat(opts, pin, e.options())...)
	if err != nil {
		return nil, fmt.Errorf("connect to NATS: %w", err)
	}
	d.conn.Store(nc)
	return nc, nil
}

// Close ends a connection from [Connect] and waits for its last event, so that neither log nor hooks are called
// afterwards: nats.go queues its callbacks, and nc.Close leaves them running. A hook must not call it.
func Close(nc *nats.Conn) {
	nc.Close()
	select {
	case <-nc.Opts.CustomDialer.(*dialer).events.over:
	case <-time.After(lastEventWait):
	}
}

// lastEventWait keeps a log that blocks, such as a pipe that nobody reads, from holding up the program's end.
const lastEventWait = time.Second

// options also returns the list of servers, without credentials.
func options(cfg config, d *dialer) ([]nats.Option, string, error) {
	ceiling, list := capDelayLoopback, ""
	secure := cfg.CA != "" || cfg.Cert != "" || cfg.TLSFirst
	websocket := false
	if cfg.InProcess == nil {
		s, err := cfg.servers()
		if err != nil {
			return nil, "", fmt.Errorf("read NATS servers: %w", err)
		}
		list, websocket = s.list(), isWebsocket(s.urls[0])
		secure = secure || s.secure()
		if !s.loopback() {
			ceiling = capDelay
		}
	}

	opts := []nats.Option{
		nats.Name(cfg.Name),
		nats.MaxReconnects(-1),
		nats.RetryOnFailedConnect(true),
		nats.IgnoreAuthErrorAbort(),
		nats.ReconnectBufSize(-1),
		nats.NoEcho(), // see source.Claim
		nats.PingInterval(pingInterval),
		nats.MaxPingsOutstanding(maxPingsOut),
		nats.FlusherTimeout(flusherTimeout),
		nats.ReconnectOnFlusherError(),
		nats.Timeout(connectTimeout),
		nats.CustomReconnectDelay(func(attempt int) time.Duration {
			d.tellHandshake()
			return delay(attempt, ceiling)
		}),
	}
	if cfg.Inbox != "" {
		opts = append(opts, nats.CustomInboxPrefix(cfg.Inbox))
	}

	opts = append(opts, nats.SetCustomDialer(d)) // in process too, where it dials nothing: Close finds the events by it
	if cfg.InProcess != nil {
		opts = append(opts, nats.InProcessServer(d))
	}
	if cfg.URLFile != "" {
		// nats.go would look up the host name that the file held at the start.
		opts = append(opts, nats.SkipHostLookup())
	}

	d.tls = &tls.Config{MinVersion: tls.VersionTLS12}
	d.secure, d.websocket = secure, websocket
	opts = append(opts, func(o *nats.Options) error {
		if secure { // since 1.56, nats.go requires TLS of the server if it is given a configuration
			o.TLSConfig = d.tls
		}
		o.TLSHandshakeFirst = cfg.TLSFirst && !websocket
		o.Secure = secure
		return nil
	})
	if cfg.CA != "" {
		opts = append(opts, nats.RootCAs(cfg.CA))
	}
	if cfg.Cert != "" {
		opts = append(opts, nats.ClientCert(cfg.Cert, cfg.Key))
	}

	switch {
	case cfg.Creds != "":
		opts = append(opts, nats.UserCredentials(cfg.Creds))
	case cfg.NKey != "":
		key, err := nats.NkeyOptionFromSeed(cfg.NKey)
		if err != nil {
			return nil, "", fmt.Errorf("read nkey: %w", err)
		}
		opts = append(opts, key)
	default:
		opts = append(opts, nats.UserInfoHandler(cfg.userInfo), nats.TokenHandler(cfg.token))
	}
	return opts, list, nil
}

// delay is what to wait before the attempt (counted from 1).
func delay(attempt int, ceiling time.Duration) time.Duration {
	bound := ceiling
	if shift := attempt - 1; shift < 10 {
		bound = min(ceiling, firstDelay<<shift)
	}
	return rand.N(bound)
}
