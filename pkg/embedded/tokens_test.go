package embedded

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/broker/server"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestStartSweepsTokens(t *testing.T) {
	t.Parallel()
	cfg := testConfig(t.TempDir())
	m := start(t, cfg)
	m.WorkerEnv("old")
	testutil.Must(t, m.Close(testutil.Context(t)))
	path := filepath.Join(m.stateDir.tokensDir(), "old")
	lastUse := time.Now().Add(-2 * server.TokenTTL)
	testutil.Must(t, os.Chtimes(path, lastUse, lastUse))
	testutil.Must(t, start(t, cfg).Close(testutil.Context(t)))
	if _, err := os.ReadFile(path); err == nil {
		t.Error("the token is still there")
	}
}
