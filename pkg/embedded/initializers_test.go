package embedded

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	_ "github.com/logbraid/logbraid/pkg/embedded/testdata/initcount"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A relay is this program, started again. An initializer that creates a file would empty it each time.
func TestCommandRunsNoInitializerAgain(t *testing.T) {
	runs := filepath.Join(t.TempDir(), "runs")
	testutil.Must(t, os.WriteFile(runs, nil, 0o600))
	t.Setenv("INIT_COUNT", runs)
	cfg, warnings := testConfig(t.TempDir()), make(messages, 100)
	cfg.Diagnostics = slog.New(slog.NewTextHandler(warnings, &slog.HandlerOptions{Level: slog.LevelWarn}))
	m := start(t, cfg)
	// This program as a worker does run it.
	testutil.Must(t, m.Command(t.Context(), "w1", os.Args[0], "-test.run=^$").Run())
	if got := string(readFile(t, runs)); got != os.Args[0]+"\n" {
		t.Errorf("the initializer ran in %q, want only %q", got, os.Args[0])
	}
	if len(warnings) > 0 {
		t.Errorf("got warning %v, want none", <-warnings)
	}
}
