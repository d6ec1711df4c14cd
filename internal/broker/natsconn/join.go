package natsconn

import (
	"crypto/tls"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/broker/join"
)

// Joins reports whether cfg locates the server by a join token. The other connection settings are then ignored.
func Joins(cfg Config) bool { return cfg.InProcess == nil && (cfg.Join != "" || cfg.JoinFile != "") }

func joinProblems(cfg Config) (l problem.List) {
	switch _, err := join.Read(cfg.Join, cfg.JoinFile); {
	case cfg.Join != "" && cfg.JoinFile != "":
		l.Add("LOGBRAID_JOIN", "", "set together with LOGBRAID_JOIN_FILE: keep one", "")
	case err != nil && cfg.Join != "":
		l.Add("LOGBRAID_JOIN", "", err.Error(), "")
	case err != nil && regexp.MustCompile(`[0-9a-f]{32}`).MatchString(cfg.JoinFile): // the value may be a secret
		l.Add("LOGBRAID_JOIN_FILE", "", reason(err)+"; the token itself belongs in LOGBRAID_JOIN", "")
	case err != nil:
		l.Add("LOGBRAID_JOIN_FILE", cfg.JoinFile, reason(err), "/run/secrets/logbraid-join")
	}
	return l
}

// configFromToken returns the configuration that the join token implies, and the extra options that it needs. A token file
// is reread on each attempt, for its fingerprint and secret.
func configFromToken(cfg Config) (Config, []nats.Option, error) {
	token, err := join.Read(cfg.Join, cfg.JoinFile)
	if err != nil {
		return cfg, nil, fmt.Errorf("read join token: %w", err)
	}
	// nats.go makes one attempt at a time, and completes the handshake before it sends the credential. So a secret is only
	// sent to a server whose key matches the same token.
	pinned := &tls.Config{
		MinVersion:         tls.VersionTLS13,
		InsecureSkipVerify: true, // the certificate is self-signed; VerifyConnection checks its key
		VerifyConnection: func(state tls.ConnectionState) error {
			if now, err := join.Read(cfg.Join, cfg.JoinFile); err == nil {
				token = now
			}
			return token.CheckServer(state)
		},
	}
	opts := []nats.Option{nats.Secure(pinned), nats.DontRandomize(), nats.TokenHandler(func() string { return token.Credential() })}
	return Config{Name: cfg.Name, URL: "tls://" + strings.Join(token.Addresses, ",tls://"), Inbox: join.Inbox}, opts, nil
}

// joinError rewords a refused connection in terms of the join token.
func joinError(err error) error {
	switch {
	case errors.Is(err, nats.ErrAuthorization):
		return fmt.Errorf(program.Hint(`the master refuses the join token: it was revoked, or the master's prefix has changed; records stay buffered; get a new one with "logbraid join-token": %w`), nats.ErrAuthorization)
	case errors.Is(err, nats.ErrSecureConnWanted):
		return fmt.Errorf("the server at the join token's address offers no TLS: start the master with --listen HOST:PORT: %w", nats.ErrSecureConnWanted)
	}
	return err
}
