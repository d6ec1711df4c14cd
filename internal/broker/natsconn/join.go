package natsconn

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/broker/join"
)

// UsesJoinToken reports whether cfg locates the server by a join token. The other connection settings are then ignored.
func UsesJoinToken(cfg Config) bool {
	return cfg.InProcess == nil && (cfg.Join != "" || cfg.JoinFile != "")
}

func joinTokenProblems(cfg Config) (l problem.List) {
	switch _, err := join.ReadToken(cfg.Join, cfg.JoinFile); {
	case cfg.Join != "" && cfg.JoinFile != "":
		l.Add("LOGBRAID_JOIN", "", "set together with LOGBRAID_JOIN_FILE: keep one", "")
	case err != nil && cfg.Join != "":
		l.Add("LOGBRAID_JOIN", "", err.Error(), "")
	case err != nil && regexp.MustCompile(`[0-9a-f]{32}`).MatchString(cfg.JoinFile): // the value may be a secret
		l.Add("LOGBRAID_JOIN_FILE", "", errorWithoutPath(err)+"; the token itself belongs in LOGBRAID_JOIN", "")
	case err != nil:
		l.Add("LOGBRAID_JOIN_FILE", cfg.JoinFile, errorWithoutPath(err), "/run/secrets/logbraid-join")
	}
	return l
}

// JoinToken returns the token that cfg has at the moment. It is the zero Token if cfg uses none, or if it cannot be read.
func JoinToken(cfg Config) (token join.Token, ok bool) {
	if !UsesJoinToken(cfg) {
		return token, false
	}
	token, err := join.ReadToken(cfg.Join, cfg.JoinFile)
	return token, err == nil
}

// A joiner keeps a connection's join token up to date with its file. nats.go makes one attempt at a time: it dials, completes
// the handshake, and then sends the credential. So a secret is only sent to a server whose key matches the same token.
type joiner struct {
	source Config
	onJoin func(logKey uint64) error // see Hooks.Joining
	pool   []string                  // the addresses that nats.go knows

	token       join.Token // in use
	latest      join.Token // what the file held at the last dial
	nextAddress int        // rotates over the token's addresses, once they differ from the pool
}

func newJoiner(cfg Config, hooks Hooks) (*joiner, error) {
	token, err := join.ReadToken(cfg.Join, cfg.JoinFile)
	if err != nil {
		return nil, fmt.Errorf("read join token: %w", err)
	}
	return &joiner{source: cfg, onJoin: hooks.Joining, pool: token.Addresses, token: token, latest: token}, nil
}

// config returns the configuration that the token implies.
func (j *joiner) config() Config {
	return Config{Name: j.source.Name, URL: "tls://" + strings.Join(j.pool, ",tls://"), Inbox: join.InboxPrefix}
}

// options returns the options that the token needs beyond those of its configuration.
func (j *joiner) options() []nats.Option {
	pinned := &tls.Config{
		MinVersion:         tls.VersionTLS13,
		InsecureSkipVerify: true, // the certificate is self-signed; VerifyConnection checks its key
		VerifyConnection:   j.verify,
	}
	return []nats.Option{nats.Secure(pinned), nats.DontRandomize(), nats.TokenHandler(func() string { return j.token.Credential() })}
}

// dial dials the address that nats.go chose, unless the log has moved. It does not follow the file to the address of another
// log: the next job may well write its token to the same path.
func (j *joiner) dial(nd net.Dialer, network, address string) (net.Conn, error) {
	if latest, ok := JoinToken(j.source); ok {
		j.latest = latest
	}
	sameLog := j.latest.Fingerprint == j.token.Fingerprint
	if sameLog {
		j.token.Addresses = j.latest.Addresses
	}
	if addresses := j.token.Addresses; !slices.Equal(addresses, j.pool) {
		address = addresses[j.nextAddress%len(addresses)]
		j.nextAddress++
	}
	conn, err := nd.Dial(network, address)
	if err != nil && !sameLog {
		return nil, fmt.Errorf("%w; the token file now names another log: restart this worker to send there", err)
	}
	return conn, err
}

// verify checks the server's key, and takes the file's token if that is for this server. The secret of another app is of no
// use; a log directory's own token file has one after another job has taken over.
func (j *joiner) verify(state tls.ConnectionState) error {
	token := j.token
	if j.latest.App == token.App && j.latest.CheckServer(state) == nil {
		token = j.latest
	}
	if err := token.CheckServer(state); err != nil {
		return err
	}
	if j.onJoin != nil {
		if err := j.onJoin(token.LogKey()); err != nil {
			return err
		}
	}
	j.token = token
	return nil
}

// explainJoinError rewords a refused connection in terms of the join token.
func explainJoinError(err error) error {
	switch {
	case errors.Is(err, nats.ErrAuthorization):
		return fmt.Errorf(program.RewriteCommands(`the master refuses the join token: it was revoked, or the master's prefix has changed; records stay buffered; get a new one with "logbraid join-token": %w`),
			nats.ErrAuthorization)
	case errors.Is(err, nats.ErrSecureConnWanted):
		return fmt.Errorf("the server at the join token's address offers no TLS: start the master with --listen HOST:PORT: %w",
			nats.ErrSecureConnWanted)
	}
	return err
}
