package otlpin

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"strings"

	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/store/layout"
)

const (
	accessFile    = "input.json"
	accessVersion = 1
)

// accessState is the input's state file in a log directory. A token from a setting is not stored.
type accessState struct {
	Version int    `json:"version"`
	Token   string `json:"token"`
	Address string `json:"address"` // the last listen address
}

func loadAccess(dir string) (a accessState, err error) {
	_, err = statefile.Load(layout.StatePath(dir, accessFile), accessVersion, &a)
	return a, err
}

// listen listens, and returns the token. Port 0 reuses the port of the last start if it is free, so that running senders find
// the next master.
func (c Config) listen() (l net.Listener, token string, err error) {
	saved, err := loadAccess(c.Dir)
	if errors.Is(err, statefile.ErrDamaged) {
		c.Diagnostics.Warn("the OTLP input has a new token", "error", err)
	} else if err != nil {
		return nil, "", fmt.Errorf("read its token: %w", err)
	}
	address, _ := c.address()
	host, port, _ := net.SplitHostPort(address)
	if _, last, _ := net.SplitHostPort(saved.Address); port == "0" && last != "" {
		l, _ = net.Listen("tcp", net.JoinHostPort(host, last))
	}
	if l == nil {
		l, err = net.Listen("tcp", address)
		if err != nil {
			return nil, "", fmt.Errorf("%w; choose another address with --otlp-listen", err)
		}
	}
	current := accessState{accessVersion, cmp.Or(saved.Token, rand.Text()), l.Addr().String()}
	if current != saved {
		if err := statefile.SaveJSON(layout.StatePath(c.Dir, accessFile), current, statefile.ModePrivate); err != nil {
			return nil, "", errors.Join(fmt.Errorf("save its token: %w", err), l.Close())
		}
	}
	return l, cmp.Or(c.Token, current.Token), nil
}

// Endpoint returns the URL at which a log directory's input last listened, and its token: given if that is set, or else the
// stored one.
func Endpoint(dir, given string) (endpoint, token string, err error) {
	a, err := loadAccess(dir)
	if err != nil {
		return "", "", fmt.Errorf("read the OTLP input's token: %w", err)
	}
	host, port, err := net.SplitHostPort(a.Address)
	if err != nil {
		return "", "", fmt.Errorf("no OTLP input has run for %s: start its master or collector with --otlp-listen 4318; a collector listens once it has reached its NATS server", dir)
	}
	if net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	return "http://" + net.JoinHostPort(host, port) + logsPath, cmp.Or(given, a.Token), nil
}

// ExporterEnv returns the environment variables that point an OpenTelemetry SDK at an input.
func ExporterEnv(endpoint, token string) []string {
	return []string{
		"OTEL_EXPORTER_OTLP_LOGS_ENDPOINT=" + endpoint,
		"OTEL_EXPORTER_OTLP_LOGS_HEADERS=Authorization=Bearer%20" + url.QueryEscape(token),
		"OTEL_EXPORTER_OTLP_LOGS_PROTOCOL=http/protobuf",
	}
}

// ExporterEnvForChild returns the [ExporterEnv] of a directory's input, for a child of this process. It returns nil if the user
// has set an endpoint, or if [Endpoint] fails.
func ExporterEnvForChild(dir, given string) []string {
	endpoint, token, err := Endpoint(dir, given)
	if variable, _ := userEndpointFromEnv(); err != nil || variable != "" {
		return nil
	}
	return ExporterEnv(endpoint, token)
}

// EndpointNoteFromEnv returns a note if [ExporterEnvForChild] leaves the user's endpoint alone, and that is not the
// directory's input. The note omits the user's URL, which may hold a key.
func EndpointNoteFromEnv(dir string) string {
	variable, theirs := userEndpointFromEnv()
	ours, _, err := Endpoint(dir, "")
	if variable == "" || err != nil || strings.Replace(theirs, "//localhost:", "//127.0.0.1:", 1) == ours {
		return ""
	}
	return fmt.Sprintf("%s is set, so the command's OTLP logs are not redirected to %s", variable, ours)
}

// userEndpointFromEnv returns the URL to which an SDK would send logs, and the variable that sets it, if any.
func userEndpointFromEnv() (variable, endpoint string) {
	const forLogs, forAllSignals = "OTEL_EXPORTER_OTLP_LOGS_ENDPOINT", "OTEL_EXPORTER_OTLP_ENDPOINT"
	if endpoint := os.Getenv(forLogs); endpoint != "" {
		return forLogs, endpoint
	}
	if base := os.Getenv(forAllSignals); base != "" {
		return forAllSignals, strings.TrimSuffix(base, "/") + logsPath
	}
	return "", ""
}
