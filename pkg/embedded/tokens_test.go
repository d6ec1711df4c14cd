package embedded

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestSweepRemovesOldTokens(t *testing.T) {
	t.Parallel()
	a, now := newAuth(t.TempDir(), "logs"), time.Now()
	for _, name := range []string{"queued", "running", "connected", "exited"} {
		_, err := a.issue(name)
		must(t, err)
		if name != "queued" {
			a.release(name)
		}
	}
	a.sessions[1] = session{worker: "connected"}
	for i := range maxIdleTokens + 50 {
		must(t, os.WriteFile(filepath.Join(a.dir, fmt.Sprint("trial-", i)), nil, 0o600))
	}
	for _, step := range []struct {
		after time.Duration
		left  int
	}{{0, maxIdleTokens + 54}, {2 * tokenGrace, maxIdleTokens + 3}, {2 * tokenTTL, 3}} {
		a.sweep([]string{"running"}, now.Add(step.after))
		if left, _ := os.ReadDir(a.dir); len(left) != step.left {
			t.Errorf("after %s: %d tokens, want %d", step.after, len(left), step.left)
		}
	}
	if _, err := a.read("exited"); err == nil {
		t.Error("the token of a worker that has exited is kept")
	}
}

func TestStartSweepsTokens(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t.TempDir())
	m := start(t, cfg)
	m.WorkerEnv("old")
	must(t, m.Close(timeoutContext(t)))
	m.leader().auth.touch("old", time.Now().Add(-2*tokenTTL))
	must(t, start(t, cfg).Close(timeoutContext(t)))
	if _, err := m.leader().auth.read("old"); err == nil {
		t.Error("the token is still there")
	}
}
