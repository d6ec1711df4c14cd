package embedded

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func startListening(t *testing.T, cfg Config) (*Master, join.Token) {
	t.Helper()
	cfg.Listen = "127.0.0.1:0"
	m := start(t, cfg)
	text, err := m.JoinToken()
	testutil.Must(t, err)
	token, err := join.Parse(text)
	testutil.Must(t, err)
	return m, token
}

// messages is a log whose lines a test can wait for.
type messages chan string

func (m messages) Write(p []byte) (int, error) {
	select {
	case m <- string(p):
	default:
	}
	return len(p), nil
}

func (m messages) await(t *testing.T, text string) {
	t.Helper()
	for ctx := testutil.Context(t); ; {
		select {
		case line := <-m:
			if strings.Contains(line, text) {
				return
			}
		case <-ctx.Done():
			t.Fatalf("timed out, want a message with %q", text)
		}
	}
}

// A wrong fingerprint and a revoked token are reported, and the records wait until the token file is corrected.
func TestJoinResumesAfterTokenIsCorrected(t *testing.T) {
	cfg := withFixedPort(t, testConfig(t.TempDir()))
	m, token := startListening(t, cfg)
	testutil.Must(t, m.Close(testutil.Context(t)))
	m, again := startListening(t, cfg)
	if again.Encode() != token.Encode() {
		t.Fatal("a restart changes the token")
	}
	file := filepath.Join(t.TempDir(), "token")
	diagnostics := make(messages, 100)
	again.Fingerprint = strings.Repeat("0", 64)
	testutil.Must(t, statefile.SaveText(file, again.Encode()))
	pub, err := publisher.New(publisher.Config{
		Worker: "far", NATS: natsconn.Config{JoinFile: file}, BufferDir: t.TempDir(), NoCrashOutput: true, Diagnostics: slog.New(slog.NewTextHandler(diagnostics, nil)),
	})
	testutil.Must(t, err)
	defer pub.Close(context.Background())
	written := func(want int) {
		t.Helper()
		all := eventually(t, cfg.Dir, func([]entry) bool { return true })
		if n := count(all, func(e entry) bool { return e.App == "etl" && e.Logger == "work" }); n != want {
			t.Fatalf("%d records, want %d", n, want)
		}
	}
	pub.Logger("work").Info("one")
	diagnostics.await(t, "is not the one in the join token")
	written(0)
	testutil.Must(t, statefile.SaveText(file, token.Encode()))
	testutil.Must(t, pub.Flush(testutil.Context(t)))

	testutil.Must(t, m.stateDir.keyStore().RevokeAll())
	m.leader().server.DisconnectRevoked()
	diagnostics.await(t, "revoked")
	pub.Logger("work").Info("two")
	written(1)
	text, err := m.JoinToken()
	testutil.Must(t, errors.Join(err, statefile.SaveText(file, text), pub.Flush(testutil.Context(t))))
	written(2)
}

func TestJoinTokenOnlyPublishesForItsApp(t *testing.T) {
	t.Parallel()
	m, token := startListening(t, testConfig(t.TempDir()))
	diagnostics := make(messages, 100)
	nc, err := natsconn.Connect(natsconn.Config{Join: token.Encode()}, slog.New(slog.NewTextHandler(diagnostics, nil)), natsconn.Hooks{})
	testutil.Must(t, err)
	defer nc.Close()
	diagnostics.await(t, "connected")
	for _, subject := range []string{"logs.etl.*", ">", "_INBOX.>"} {
		_, err := nc.SubscribeSync(subject)
		testutil.Must(t, err)
		diagnostics.await(t, `subscribe to \"`+subject)
	}
	for _, subject := range []string{"logs.other.w1", "logs-stats", "logs-levels", "$JS.API.STREAM.MSG.GET.LOGS"} {
		testutil.Must(t, nc.Publish(subject, nil))
		diagnostics.await(t, `publish to \"`+subject)
	}
	if _, err := natsclient.Dial(m.URL(), nats.Token(token.Credential())); !errors.Is(err, nats.ErrAuthorization) {
		t.Errorf("without TLS: got %v, want nats.ErrAuthorization", err)
	}
	if _, err := publisher.ConfigFromEnv([]string{"LOGBRAID_JOIN=" + token.Encode(), "LOGBRAID_APP=other", "LOGBRAID_BUFFER_DIR=" + t.TempDir()}); err == nil ||
		!strings.Contains(err.Error(), `for the app "etl"`) {
		t.Errorf("another app: got %v, want an error with %q", err, `for the app "etl"`)
	}
	token.App = "other"
	if _, err := m.stateDir.keyStore().Authenticate(token.Credential(), "logs"); !errors.Is(err, join.ErrRefused) {
		t.Errorf("a token with its app changed: got %v, want join.ErrRefused", err)
	}
}

func TestDamagedJoinTokens(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t.TempDir())
	cfg.App = "my app/2.0"
	cfg.Prefix = "team.logs"
	_, token := startListening(t, cfg)
	text := token.Encode()
	buffers := "LOGBRAID_BUFFER_DIR=" + t.TempDir()
	if got, err := publisher.ConfigFromEnv([]string{"LOGBRAID_JOIN='" + text + "'\r\n", buffers}); err != nil || got.App != cfg.App || got.Prefix != cfg.Prefix {
		t.Errorf("app %q, prefix %q, %v; want %q, %q and no error", got.App, got.Prefix, err, cfg.App, cfg.Prefix)
	}
	wrong := []string{"LOGBRAID_JOIN_FILE=" + text, "LOGBRAID_JOIN_FILE=" + os.DevNull}
	for i := 1; i < len(text); i++ {
		wrong = append(wrong, "LOGBRAID_JOIN="+text[:i], "LOGBRAID_JOIN="+text[i:])
	}
	for _, variable := range wrong {
		if _, err := publisher.ConfigFromEnv([]string{variable, buffers}); err == nil || strings.Contains(err.Error(), token.Secret[:12]) {
			t.Fatalf("%s: got %v, want an error without the secret", variable, err)
		}
	}
}

func TestListenWithoutHostBindsLoopback(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t.TempDir())
	m, _ := startListening(t, cfg)
	testutil.Must(t, m.Close(testutil.Context(t)))
	for _, cfg.Listen = range []string{"0", ":0"} {
		m := start(t, cfg)
		if _, err := m.JoinToken(); !errors.Is(err, join.ErrNotListening) || !m.leader().server.Addr().IP.IsLoopback() {
			t.Errorf("%q listens on %s: %v, want a loopback address and join.ErrNotListening",
				cfg.Listen, m.leader().server.Addr(), err)
		}
		testutil.Must(t, m.Close(testutil.Context(t)))
	}
}

// A worker that has inherited a master's environment on a machine without the log directory gets an error that explains how
// to join.
func TestMissingTokenErrorSuggestsJoinToken(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	env := start(t, testConfig(dir)).WorkerEnv("w1")
	for i := range env {
		env[i] = strings.Replace(env[i], dir, filepath.Join(dir, "elsewhere"), 1)
	}
	if _, err := publisher.ConfigFromEnv(env); err == nil || !strings.Contains(err.Error(), "join-token") {
		t.Errorf("got %v, want an error that names join-token", err)
	}
}
