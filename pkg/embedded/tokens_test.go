package embedded

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestSweepRemovesOldTokens(t *testing.T) {
	t.Parallel()
	a, now := newAuth(t.TempDir(), "logs"), time.Now()
	for _, name := range []string{"queued", "running", "connected", "exited"} {
		_, err := a.issue(name)
		testutil.Must(t, err)
		if name != "queued" {
			a.release(name)
		}
	}
	a.sessions[1] = session{worker: "connected"}
	for i := range maxIdleTokens + 50 {
		testutil.Must(t, os.WriteFile(filepath.Join(a.dir, fmt.Sprint("trial-", i)), nil, 0o600))
	}
	for _, step := range []struct {
		after time.Duration
		left  int
	}{{0, maxIdleTokens + 54}, {2 * excessTokenTTL, maxIdleTokens + 3}, {2 * tokenTTL, 3}} {
		a.sweep([]string{"running"}, now.Add(step.after))
		if left, _ := os.ReadDir(a.dir); len(left) != step.left {
			t.Errorf("after %s: %d tokens, want %d", step.after, len(left), step.left)
		}
	}
	if _, err := a.readToken("exited"); err == nil {
		t.Error("the token of a worker that has exited is kept")
	}
}

func TestStartSweepsTokens(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t.TempDir())
	m := start(t, cfg)
	m.WorkerEnv("old")
	testutil.Must(t, m.Close(testutil.Context(t)))
	m.leader().auth.touch("old", time.Now().Add(-2*tokenTTL))
	testutil.Must(t, start(t, cfg).Close(testutil.Context(t)))
	if _, err := m.leader().auth.readToken("old"); err == nil {
		t.Error("the token is still there")
	}
}
