package server

import (
	"crypto/sha256"
	"errors"
	"maps"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	natsd "github.com/nats-io/nats-server/v2/server"

	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/format/wire"
)

// auth authenticates the server's clients, and gives each its permissions:
//
//	client  credential        accepted           may do
//	master  none              in process         everything
//	worker  its own token     from this machine  workerPermissions
//	reader  the shared token  from this machine  readerPermissions
//	joined  a join token      over TLS           joinPermissions
//
// The nats-server calls Check from many goroutines.
type auth struct {
	opts       *Options                    // the server's options; read only
	listenAddr atomic.Pointer[net.TCPAddr] // the address on which the server listens; nil before the start

	mu       sync.Mutex
	sessions map[uint64]session // the connections that have a credential, by the server's client ID
}

// session is an authenticated connection and its credential.
type session struct {
	worker     string            // a local worker's name in subject form, ReaderUser, or join.CredentialPrefix for a joined client
	tokenHash  [sha256.Size]byte // the hash of a local client's token
	credential string            // a joined client's credential
}

// Check implements natsd.Authentication.
func (a *auth) Check(c natsd.ClientAuthentication) bool {
	// An in-process connection is a net.Pipe; nothing from outside can be one.
	if addr := c.RemoteAddress(); addr != nil && addr.Network() == "pipe" {
		c.RegisterUser(&natsd.User{Username: "master"})
		return true
	}
	token := c.GetOpts().Token
	if strings.HasPrefix(token, join.CredentialPrefix+".") {
		return a.authorizeJoinToken(c, token)
	}
	return a.authorizeLocalToken(c, token)
}

// authorizeLocalToken authorizes a worker or a reader on this machine.
func (a *auth) authorizeLocalToken(c natsd.ClientAuthentication, token string) bool {
	worker, ok := workerOfToken(token)
	if !ok || !a.isLocal(c.RemoteAddress()) {
		return false
	}
	if !a.opts.Tokens.accept(worker, token) {
		return false
	}
	if worker == ReaderUser {
		c.RegisterUser(&natsd.User{Username: "reader", Permissions: readerPermissions(a.opts.Prefix, a.opts.Stream)})
	} else {
		name, err := wire.UnescapeToken(worker)
		if err != nil {
			return false
		}
		a.opts.OnConnect(name)
		a.opts.Tokens.touch(worker, time.Now())
		permissions := workerPermissions(worker, a.opts.Prefix, a.opts.OldPrefixes)
		c.RegisterUser(&natsd.User{Username: "worker " + worker, Permissions: permissions})
	}
	a.addSession(c.GetID(), session{worker: worker, tokenHash: sha256.Sum256([]byte(token))})
	return true
}

// authorizeJoinToken authorizes the holder of a join token, on any machine.
func (a *auth) authorizeJoinToken(c natsd.ClientAuthentication, credential string) bool {
	app, err := a.opts.Keys.Authenticate(credential, a.opts.Prefix)
	if err != nil || c.GetTLSConnectionState() == nil {
		return false
	}
	c.RegisterUser(&natsd.User{Username: "joined " + wire.EscapeToken(app), Permissions: joinPermissions(app, a.opts.Prefix)})
	a.addSession(c.GetID(), session{worker: join.CredentialPrefix, credential: credential})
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

func (a *auth) addSession(id uint64, s session) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.sessions[id] = s
}

// pruneSessions removes the sessions whose connections have closed, and returns a copy of the others.
func (a *auth) pruneSessions(srv *natsd.Server) map[uint64]session {
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.sessions, func(id uint64, _ session) bool { return srv.GetClient(id) == nil })
	return maps.Clone(a.sessions)
}

// DisconnectRevoked closes the connections whose token is no longer valid.
func (s *Server) DisconnectRevoked() {
	srv := s.Instance()
	refused := map[string]bool{} // by join credential, which many connections share
	for id, client := range s.auth.pruneSessions(srv) {
		switch {
		case client.worker == join.CredentialPrefix:
			if _, checked := refused[client.credential]; !checked {
				_, err := s.opts.Keys.Authenticate(client.credential, s.opts.Prefix)
				refused[client.credential] = errors.Is(err, join.ErrRefused)
			}
			if refused[client.credential] {
				_ = srv.DisconnectClientByID(id) // an error means that it is gone already
			}
		case s.opts.Tokens.isRevoked(client.worker, client.tokenHash):
			s.opts.Tokens.forget(client.worker)
			_ = srv.DisconnectClientByID(id)
		}
	}
}

// SweepTokens removes old token files. It keeps those of readers, of connected clients and of the running workers.
func (s *Server) SweepTokens(running []string, now time.Time) {
	used := map[string]bool{ReaderUser: true}
	for _, name := range running {
		used[wire.EscapeToken(name)] = true
	}
	s.auth.mu.Lock()
	for _, client := range s.auth.sessions {
		used[client.worker] = true
	}
	s.auth.mu.Unlock()
	s.opts.Tokens.sweep(used, now)
}
