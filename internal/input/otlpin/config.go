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

// Settings are what the user says about the input. Without Listen it is off.
type Settings struct {
	Listen string `envconfig:"LOGBRAID_OTLP_LISTEN"`
	Token  string `envconfig:"LOGBRAID_OTLP_TOKEN"` // "": the one in the state directory
	// The input's own NATS credential. Without one it connects as the collector does.
	User         string `envconfig:"LOGBRAID_OTLP_NATS_USER"`
	PasswordFile string `envconfig:"LOGBRAID_OTLP_NATS_PASSWORD_FILE"`
	Creds        string `envconfig:"LOGBRAID_OTLP_NATS_CREDS"`
}

// A Config says where the input listens, and for which collector.
type Config struct {
	Settings
	Dir            string          // the log directory, whose lock the caller holds
	NATS           natsconn.Config // the collector's
	Prefix, Stream string
	// Stalled reports whether the collector takes messages that it cannot write now.
	Stalled func() bool
	// Refused counts a request against the verdict: it had the token, and its sender will not retry it.
	Refused     func(ctx context.Context, sender, reason string)
	Diagnostics *slog.Logger
}

// minToken keeps a token from being guessed.
const minToken = 16

// Problems lists what is wrong with the settings.
func (s Settings) Problems() (l problem.List) {
	if s.Listen == "" {
		return nil
	}
	if _, err := s.address(); err != nil {
		l.Add("LOGBRAID_OTLP_LISTEN", s.Listen, "is not a port or HOST:PORT", "127.0.0.1:4318")
	}
	if s.Token != "" && (len(s.Token) < minToken || strings.ContainsFunc(s.Token, func(r rune) bool { return r <= ' ' || r > '~' })) {
		l.Add("LOGBRAID_OTLP_TOKEN", "", "must have at least 16 visible ASCII characters, and no space", "")
	}
	if s.User != "" && s.Creds != "" {
		l.Add("LOGBRAID_OTLP_NATS_CREDS", s.Creds, "cannot be combined with LOGBRAID_OTLP_NATS_USER", "")
	}
	if (s.User == "") != (s.PasswordFile == "") {
		l.Add("LOGBRAID_OTLP_NATS_PASSWORD_FILE", s.PasswordFile, "and LOGBRAID_OTLP_NATS_USER must be set together", "/run/secrets/otlp-password")
	}
	return l
}

// address completes Listen: a port alone is on the loopback interface.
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

// connection is the collector's, with the input's credential. Where each user has an inbox of its own, the input's is _INBOX.otlp.
func (c Config) connection() natsconn.Config {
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
