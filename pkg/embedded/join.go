package embedded

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// listenAddress reads Listen and Port. Without a host the server is for this machine only, and no other machine can join.
func (c Config) listenAddress() (host string, port int, err error) {
	text := cmp.Or(c.Listen, "0")
	if strings.Contains(text, ":") {
		host, text, err = net.SplitHostPort(text)
	}
	if err == nil {
		port, err = strconv.Atoi(text)
	}
	if err == nil && host != "" {
		err = join.CheckAddress(net.JoinHostPort(host, "1"))
	}
	port = cmp.Or(c.Port, port)
	if err != nil || port < 0 || port > 65535 {
		return "", 0, problem.Problem{
			Setting: "LOGBRAID_LISTEN",
			Value:   cmp.Or(c.Listen, strconv.Itoa(port)),
			Reason:  "not a TCP port, or HOST:PORT",
			Example: "10.0.0.5:4222",
		}
	}
	if host == "localhost" {
		host = loopback
	}
	return host, port, nil
}

// JoinToken returns what a worker on another machine needs in LOGBRAID_JOIN, as "logbraid join-token" prints it. It is
// a secret: its holder may publish records for this app, and read none. It fails unless Config.Listen names a host,
// and may return [ErrNoCollector].
func (m *Master) JoinToken() (string, error) {
	if _, err := m.mode().logDir(); err != nil {
		return "", fmt.Errorf("get join token: %w", err)
	}
	token, err := m.stateDir.keyStore().ExportToken(m.jobID, m.cfg.App)
	if err != nil {
		return "", fmt.Errorf("get join token: %w", err)
	}
	return token.Encode(), nil
}

// JoinHint returns a human-readable line on how other machines join, without the secret, or "" if none can.
//
// Plumbing: the commands print it. Workers need [Master.JoinToken].
func (m *Master) JoinHint() string { return m.mode().joinHint() }

// issueJoinToken issues the join token for a server that listens at this address.
func (l *leader) issueJoinToken(at *net.TCPAddr) error {
	host := l.server.host
	if host == "" {
		return l.master.stateDir.keyStore().RemoveToken()
	}
	if at.IP.IsLoopback() && net.ParseIP(host) == nil { // Debian gives a host's own name 127.0.1.1
		l.master.rawConfig.warningLogger().Warn(
			"other machines cannot join: the listen host resolves to a loopback address; use an IP address or 0.0.0.0",
			"name", host, "address", at.IP)
	}
	return l.master.stateDir.keyStore().Issue(join.Token{
		Addresses: join.AdvertisedAddresses(host, at.Port),
		Prefix:    l.master.cfg.Prefix,
		Stream:    l.master.cfg.Stream.Name,
		App:       l.master.cfg.App,
	})
}

// announce lets the job's workers on other machines join the leader under the job's app, and find this master after a takeover.
func (s *standby) announce() error {
	m := s.master
	entry := join.Standby{App: m.cfg.App}
	if host, port, _ := m.cfg.listenAddress(); host != "" {
		entry.Addresses = join.AdvertisedAddresses(host, cmp.Or(port, m.stateDir.readLastPort()))
	}
	return m.stateDir.keyStore().Announce(m.jobID, entry)
}

// watchAddresses updates the join token when the machine's addresses change, until ctx ends. The server listens on all of them.
func (l *leader) watchAddresses(ctx context.Context) {
	tick := time.NewTicker(2 * time.Second)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		at := l.auth.listenAddr.Load()
		token, err := l.master.stateDir.keyStore().Token()
		if err != nil || slices.Equal(token.Addresses, join.AdvertisedAddresses(l.server.host, at.Port)) {
			continue
		}
		if err := l.issueJoinToken(at); err != nil {
			l.master.cfg.Diagnostics.Debug("cannot update the addresses in the join token", "error", err)
		}
	}
}

// enableJoinTLS adds TLS to the server's one port. Workers of this machine continue without it, which costs them nothing;
// auth refuses such a connection from elsewhere.
func (s *natsServer) enableJoinTLS(o *server.Options) error {
	cert, err := s.auth.keys.EnsureCertificate()
	o.TLSConfig = &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{cert}}
	o.AllowNonTLS = true
	// In seconds. A whole cluster job may connect at once.
	o.TLSTimeout = 10
	o.AuthTimeout = 12
	return err
}

// authorizeJoinToken authorizes the holder of a join token: over TLS, to publish under any worker's name of its app.
func (a *auth) authorizeJoinToken(c server.ClientAuthentication, credential string) bool {
	app, err := a.keys.Authenticate(credential, a.prefix)
	if err != nil || c.GetTLSConnectionState() == nil {
		return false
	}
	c.RegisterUser(&server.User{
		Username: "joined " + wire.EscapeToken(app),
		Permissions: &server.Permissions{
			Publish:   &server.SubjectPermission{Allow: []string{a.prefix + "." + wire.EscapeToken(app) + ".*"}},
			Subscribe: &server.SubjectPermission{Allow: []string{join.InboxPrefix + ".>", wire.LevelsSubject(a.prefix)}},
		},
	})
	a.mu.Lock()
	defer a.mu.Unlock()
	a.sessions[c.GetID()] = session{worker: join.CredentialPrefix, credential: credential}
	return true
}

// isLocal reports whether a client is on this machine. One that dials an address of the machine comes from that address.
func (a *auth) isLocal(client net.Addr) bool {
	tcp, ok := client.(*net.TCPAddr)
	if !ok {
		return false
	}
	own := a.listenAddr.Load()
	return tcp.IP.IsLoopback() || own != nil && own.IP.Equal(tcp.IP)
}
