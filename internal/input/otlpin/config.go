package otlpin

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"strings"

	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
)

// Settings are the user's settings for the input. It is disabled if Listen is empty.
type Settings struct {
	Listen string `envconfig:"LOGBRAID_OTLP_LISTEN"`
	Token  string `envconfig:"LOGBRAID_OTLP_TOKEN"` // if empty, the token in the state directory is used
	// The input's own NATS credential. Without one it connects as the collector does.
	User         string `envconfig:"LOGBRAID_OTLP_NATS_USER"`
	PasswordFile string `envconfig:"LOGBRAID_OTLP_NATS_PASSWORD_FILE"`
	Creds        string `envconfig:"LOGBRAID_OTLP_NATS_CREDS"`
}

// A Config specifies where the input listens, and for which collector.
type Config struct {
	Settings
	Dir            string          // the log directory, whose lock the caller holds
	NATS           natsconn.Config // the collector's connection settings
	Prefix, Stream string
	// Stalled reports whether the collector is accepting messages that it cannot currently write.
	Stalled func() bool
	// OnRefused counts a request against the verdict. It is called if the request had the token and its sender will not retry
	// it.
	OnRefused   func(ctx context.Context, sender, reason string)
	Diagnostics *slog.Logger
}

// minTokenLen is the minimum length of a token, so that it cannot be guessed.
const minTokenLen = 16

// Problems lists what is wrong with the settings.
func (s Settings) Problems() (l problem.List) {
	if s.Listen == "" {
		return nil
	}
	if _, err := s.address(); err != nil {
		l.Add("LOGBRAID_OTLP_LISTEN", s.Listen, "is not a port or HOST:PORT", "127.0.0.1:4318")
	}
	if s.Token != "" && !validToken(s.Token) {
		l.Add("LOGBRAID_OTLP_TOKEN", "", "must have at least 16 visible ASCII characters, and no space", "")
	}
	if s.User != "" && s.Creds != "" {
		l.Add("LOGBRAID_OTLP_NATS_CREDS", s.Creds, "cannot be combined with LOGBRAID_OTLP_NATS_USER", "")
	}
	if (s.User == "") != (s.PasswordFile == "") {
		l.Add("LOGBRAID_OTLP_NATS_PASSWORD_FILE", s.PasswordFile, "and LOGBRAID_OTLP_NATS_USER must be set together",
			"/run/secrets/otlp-password")
	}
	return l
}

// validToken reports whether token is long enough and has only visible ASCII characters.
func validToken(token string) bool {
	invisible := func(r rune) bool { return r <= ' ' || r > '~' }
	return len(token) >= minTokenLen && !strings.ContainsFunc(token, invisible)
}

// address returns Listen as HOST:PORT. The host defaults to the loopback interface.
func (s Settings) address() (string, error) {
	host, port, err := "", s.Listen, error(nil)
	if strings.Contains(port, ":") {
		host, port, err = net.SplitHostPort(port)
	}
	if err == nil {
		_, err = net.LookupPort("tcp", cmp.Or(port, "none"))
	}
	return net.JoinHostPort(cmp.Or(host, "127.0.0.1"), port), err
}

// natsConfig returns the collector's NATS settings with the input's credential. If users have separate inboxes, the input's
// is _INBOX.otlp.
func (c Config) natsConfig() natsconn.Config {
	n := c.NATS
	n.Name = "logbraid OTLP input"
	if !n.Configured() {
		n.URL = natsconn.DefaultURL
	}
	if c.User == "" && c.Creds == "" {
		return n
	}
	n.User, n.PasswordFile, n.Creds = c.User, c.PasswordFile, c.Creds
	n.Password, n.NKey, n.Token, n.TokenFile = "", "", "", ""
	if n.Inbox != "" {
		n.Inbox = "_INBOX.otlp"
	}
	return n
}
