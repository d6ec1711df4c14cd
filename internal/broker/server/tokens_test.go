package server

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestTokenFileIsPrivateAndKept(t *testing.T) {
	a := NewTokens(t.TempDir())
	path, err := a.Issue("w 1")
	testutil.Must(t, err)
	st, err := os.Stat(path)
	testutil.Must(t, err)
	if needs.Modes() && st.Mode().Perm()&0o077 != 0 {
		t.Errorf("mode is %v, want no access for group or others", st.Mode())
	}
	first := testutil.ReadFile(t, path)
	if _, err := a.Issue("w 1"); err != nil {
		t.Fatal(err)
	}
	second := testutil.ReadFile(t, path)
	if first != second {
		t.Error("a second issue changed the token")
	}

	testutil.WriteFile(t, path, "something else")
	if _, err := a.Issue("w 1"); err == nil || !strings.Contains(err.Error(), path) {
		t.Errorf("a file that is no token: got %v, want an error that names it", err)
	}
}

func TestSweepRemovesOldTokens(t *testing.T) {
	t.Parallel()
	a, now := NewTokens(t.TempDir()), time.Now()
	for _, name := range []string{"queued", "running", "connected", "exited"} {
		_, err := a.Issue(name)
		testutil.Must(t, err)
		if name != "queued" {
			a.Release(name)
		}
	}
	s := New(Options{Tokens: a})
	s.auth.sessions[1] = session{worker: "connected"}
	for i := range maxIdleTokens + 50 {
		testutil.Must(t, os.WriteFile(filepath.Join(a.dir, fmt.Sprint("trial-", i)), nil, 0o600))
	}
	for _, step := range []struct {
		after time.Duration
		left  int
	}{{0, maxIdleTokens + 54}, {2 * excessTokenTTL, maxIdleTokens + 3}, {2 * TokenTTL, 3}} {
		s.SweepTokens([]string{"running"}, now.Add(step.after))
		if left, _ := os.ReadDir(a.dir); len(left) != step.left {
			t.Errorf("after %s: %d tokens, want %d", step.after, len(left), step.left)
		}
	}
	if _, err := a.read("exited"); err == nil {
		t.Error("the token of a worker that has exited is kept")
	}
}
