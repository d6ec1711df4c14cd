package natsconn

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf16"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/broker/join"
)

// Credentials are read on each connection attempt and never cached, so one that is rotated on disk takes effect at the next
// reconnect. An unreadable file yields an empty credential. The server refuses that, which triggers another attempt.

// userInfo is nats.go's callback for user name and password.
func (c config) userInfo() (user, password string) {
	if c.User != "" {
		if c.PasswordFile == "" {
			return c.User, c.Password
		}
		password, _ = readSecret(c.PasswordFile)
		return c.User, password
	}
	if s, err := c.loadServers(); err == nil && s.user != nil {
		if password, ok := s.user.Password(); ok {
			return s.user.Username(), password
		}
	}
	return "", ""
}

// token is nats.go's callback for a token. As everywhere in NATS, a user name
// without a password in a URL is a token.
func (c config) token() string {
	switch {
	case c.Token != "":
		return c.Token
	case c.TokenFile != "":
		token, _ := readSecret(c.TokenFile)
		return token
	case c.User != "":
		return ""
	}
	if s, err := c.loadServers(); err == nil && s.user != nil {
		if _, ok := s.user.Password(); !ok {
			return s.user.Username()
		}
	}
	return ""
}

// readSecret reads a file that holds one secret. It trims surrounding white space, such as the final newline that an editor
// or echo adds.
func readSecret(path string) (string, error) {
	secret, err := readText(path)
	if err != nil {
		return "", err
	}
	if secret == "" {
		return "", errors.New("the file is empty")
	}
	return secret, nil
}

// readText reads a text file, stripping surrounding white space and a byte order mark, which Notepad writes. It also decodes
// UTF-16, which Windows PowerShell writes.
func readText(path string) (string, error) {
	data, err := filesystem.ReadFile(path)
	if rest, isUTF16 := bytes.CutPrefix(data, []byte{0xff, 0xfe}); isUTF16 {
		units := make([]uint16, len(rest)/2)
		for i := range units {
			units[i] = binary.LittleEndian.Uint16(rest[2*i:])
		}
		data = []byte(string(utf16.Decode(units)))
	}
	return strings.TrimSpace(strings.TrimPrefix(string(data), "\ufeff")), err
}

// readPublicKey derives the user's public key from a seed file.
func readPublicKey(path string) (string, error) {
	text, err := filesystem.ReadFile(path)
	if err != nil {
		return "", err
	}
	defer clear(text)
	kp, err := nkeys.ParseDecoratedNKey(text)
	if err != nil {
		return "", errors.New("holds no nkey seed (a line that begins with SU)")
	}
	defer kp.Wipe()
	public, err := kp.PublicKey()
	if err != nil {
		return "", fmt.Errorf("derive public key: %w", err)
	}
	if !nkeys.IsValidPublicUserKey(public) {
		return "", errors.New("holds a seed that is not a user's (user seeds begin with SU)")
	}
	return public, nil
}

func checkCreds(path string) error {
	text, err := filesystem.ReadFile(path)
	if err != nil {
		return err
	}
	defer clear(text)
	if jwt, err := nkeys.ParseDecoratedJWT(text); err != nil || jwt == "" {
		return errors.New("holds no user JWT")
	}
	kp, err := nkeys.ParseDecoratedUserNKey(text)
	if err != nil {
		return errors.New("holds no user seed")
	}
	kp.Wipe()
	return nil
}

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

// configFromToken returns the configuration that the join token implies, and the extra options that it needs. A token file
// is reread on each attempt, for its fingerprint and secret.
func configFromToken(cfg Config) (Config, []nats.Option, error) {
	token, err := join.ReadToken(cfg.Join, cfg.JoinFile)
	if err != nil {
		return cfg, nil, fmt.Errorf("read join token: %w", err)
	}
	// nats.go makes one attempt at a time, and completes the handshake before it sends the credential. So a secret is only
	// sent to a server whose key matches the same token.
	pinned := &tls.Config{
		MinVersion:         tls.VersionTLS13,
		InsecureSkipVerify: true, // the certificate is self-signed; VerifyConnection checks its key
		VerifyConnection: func(state tls.ConnectionState) error {
			if current, err := join.ReadToken(cfg.Join, cfg.JoinFile); err == nil {
				token = current
			}
			return token.CheckServer(state)
		},
	}
	opts := []nats.Option{nats.Secure(pinned), nats.DontRandomize(), nats.TokenHandler(func() string { return token.Credential() })}
	return Config{Name: cfg.Name, URL: "tls://" + strings.Join(token.Addresses, ",tls://"), Inbox: join.InboxPrefix}, opts, nil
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
