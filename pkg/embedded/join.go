package embedded

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/broker/server"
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
		host = server.Loopback
	}
	return host, port, nil
}

// JoinToken returns what a worker on another machine needs in LOGBRAID_JOIN, as "logbraid join-token" prints it. It is
// a secret: its holder may publish records for this app, and read none. It fails unless Config.Listen names a host,
// and may return [ErrNoCollector].
//
// With [Config.Share], each job has the token of its own app, and the call fails in every job while the current master
// does not listen. After a takeover, a copy of the token leads to the new master if that has the same host, and the
// same port or port 0. It leads to another address only if that job was running when the token was issued.
func (m *Master) JoinToken() (string, error) {
	if _, err := m.logDir(); err != nil {
		return "", fmt.Errorf("get join token: %w", err)
	}
	token, err := m.stateDir.keyStore().ExportToken(m.jobID, m.cfg.App)
	if err != nil {
		return "", fmt.Errorf("get join token: %w", err)
	}
	return token.Encode(), nil
}

// issueJoinToken issues the join token for a server that listens at this address.
func (l *leader) issueJoinToken(at *net.TCPAddr) error {
	host := l.listenHost
	if host == "" {
		return l.master.stateDir.keyStore().RemoveToken()
	}
	if at.IP.IsLoopback() && net.ParseIP(host) == nil { // Debian gives a host's own name 127.0.1.1
		l.master.cfg.Diagnostics.Warn(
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
		at := l.server.Addr()
		token, err := l.master.stateDir.keyStore().Token()
		if err != nil || slices.Equal(token.Addresses, join.AdvertisedAddresses(l.listenHost, at.Port)) {
			continue
		}
		if err := l.issueJoinToken(at); err != nil {
			l.master.cfg.Diagnostics.Debug("cannot update the addresses in the join token", "error", err)
		}
	}
}
