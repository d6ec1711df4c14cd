package embedded

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/statefile"
	"github.com/logbraid/logbraid/internal/broker/join"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A joinedWorker is a publisher with a token file and the default buffer directory.
type joinedWorker struct {
	*publisher.Publisher
	tokenFile   string
	diagnostics messages
}

func startJoined(t *testing.T, token join.Token) joinedWorker {
	t.Helper()
	w := joinedWorker{tokenFile: filepath.Join(t.TempDir(), "token"), diagnostics: make(messages, 100)}
	w.setToken(t, token)
	var err error
	w.Publisher, err = publisher.New(publisher.Config{
		NATS:          natsconn.Config{JoinFile: w.tokenFile},
		NoCrashOutput: true,
		Diagnostics:   slog.New(slog.NewTextHandler(w.diagnostics, nil)),
	})
	testutil.Must(t, err)
	t.Cleanup(func() { _ = closeAtOnce(w.Publisher) })
	return w
}

func (w joinedWorker) setToken(t *testing.T, token join.Token) {
	t.Helper()
	testutil.Must(t, statefile.SaveText(w.tokenFile, token.Encode()))
}

// closeAtOnce leaves what is not acknowledged in the buffer file.
func closeAtOnce(pub *publisher.Publisher) error {
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	return pub.Close(ctx)
}

func leaveRecord(t *testing.T, pub *publisher.Publisher, msg string) {
	t.Helper()
	pub.Logger("work").Info(msg)
	if _, kept := errors.AsType[*publisher.UnackedError](closeAtOnce(pub)); !kept {
		t.Fatalf("the record %q was not kept", msg)
	}
	testutil.Until(t, "the buffer to be released", func() bool {
		dirs, _ := filepath.Glob(filepath.Join(os.Getenv("XDG_STATE_HOME"), "logbraid", "*"))
		return !slices.ContainsFunc(ring.ListReadable(dirs, ""), ring.FileStatus.InUse)
	})
}

func hasMessage(t *testing.T, cfg Config, msg string) bool {
	return strings.Contains(testutil.ReadFile(t, filepath.Join(cfg.Dir, "app.jsonl")), `"msg":"`+msg+`"`)
}

func TestRunningWorkerFollowsOnlyItsOwnLogToANewAddress(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	cfg := withFixedPort(t, testConfig(t.TempDir()))
	m, token := startListening(t, cfg)
	w := startJoined(t, token)
	_, other := startListening(t, testConfig(t.TempDir()))
	w.setToken(t, other)
	testutil.Must(t, m.Close(testutil.Context(t)))
	w.Logger("work").Info("moved")
	w.diagnostics.await(t, "names another log")

	cfg = withFixedPort(t, cfg)
	cfg.App = "next" // the worker keeps its own app and secret
	_, token = startListening(t, cfg)
	w.setToken(t, token)
	testutil.Must(t, w.Flush(testutil.Context(t)))
	if !hasMessage(t, cfg, "moved") {
		t.Error("the record is not in the worker's own log")
	}
}

// A new log has the old one's address, and a running worker gets its token. The worker's own buffer goes with it, but not the
// buffer of a dead worker that it was trying to deliver.
func TestReplacedTokenTakesOnlyTheWorkersOwnBuffer(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	old := withFixedPort(t, testConfig(t.TempDir()))
	m, token := startListening(t, old)
	testutil.Must(t, m.Close(testutil.Context(t)))
	leaveRecord(t, startJoined(t, token).Publisher, "of the old log")
	w := startJoined(t, token)
	w.Logger("work").Info("before")
	for range 2 { // its own connection, and the one for the dead worker's buffer
		w.diagnostics.await(t, "NATS connection")
	}

	cfg := testConfig(t.TempDir())
	cfg.Port = old.Port
	m, token = startListening(t, cfg)
	w.setToken(t, token)
	w.diagnostics.await(t, "another log")
	testutil.Must(t, w.Flush(testutil.Context(t)))
	testutil.Must(t, m.Close(testutil.Context(t)))
	leaveRecord(t, w.Publisher, "after")

	startListening(t, cfg)
	startJoined(t, token)
	testutil.Until(t, "the rest of the worker's records", func() bool { return hasMessage(t, cfg, "after") })
	for msg, want := range map[string]bool{"before": true, "of the old log": false} {
		if got := hasMessage(t, cfg, msg); got != want {
			t.Errorf("%q is in the new log: got %v, want %v", msg, got, want)
		}
	}
}

// A stored buffer may have no key, and lie in a directory that is named after the master's address.
func TestBufferOfEarlierReleaseGoesToItsAddress(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	nobody := natsconn.Config{URLFile: filepath.Join(t.TempDir(), "url")}
	testutil.WriteFile(t, nobody.URLFile, fmt.Sprint("nats://127.0.0.1:", freeport.Get(t)))
	testutil.WriteFile(t, nobody.URLFile+".lock", "") // as a master has, so that the buffer names no server
	cfg := testConfig(t.TempDir())
	_, token := startListening(t, cfg)
	for _, address := range []string{"elsewhere:4222", token.Addresses[0]} { // the older would be delivered first
		name := join.DirName("join-" + address + "-" + testutil.Value(os.Hostname()) + "-etl")
		dir := filepath.Join(os.Getenv("XDG_STATE_HOME"), "logbraid", name)
		pub, err := publisher.New(publisher.Config{App: "etl", NATS: nobody, BufferDir: dir, NoCrashOutput: true})
		testutil.Must(t, err)
		leaveRecord(t, pub, address)
	}
	startJoined(t, token)
	testutil.Until(t, "the buffer for this address", func() bool { return hasMessage(t, cfg, token.Addresses[0]) })
	if hasMessage(t, cfg, "elsewhere:4222") {
		t.Error("the buffer for another address was delivered")
	}
}
