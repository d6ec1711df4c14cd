package publisher_test

import (
	"path/filepath"
	"testing"

	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/internal/worker/sender"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A wrapper passes its default directory on to its command, whose workers may have settings of their own.
func TestWorkerUsesInheritedDefaultDirOnlyForItsLog(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	b := startServer(t)
	startCollector(t, b, nil)
	for prefix, want := range map[string]int{"logs": 1, "audit": 0} {
		cfg := config(b)
		cfg.BufferDir = testutil.Value(sender.MakeDefaultBufferDir(cfg.NATS, prefix))
		p := open(t, cfg)
		inherited := testutil.Value(filepath.Glob(filepath.Join(cfg.BufferDir, "*"+ring.Suffix)))
		all := testutil.Value(filepath.Glob(filepath.Join(filepath.Dir(cfg.BufferDir), "*", "*"+ring.Suffix)))
		if len(inherited) != want || len(all) != 1 {
			t.Errorf("the directory of %q has %q, and all have %q; want %d and 1 buffer", prefix, inherited, all, want)
		}
		mustClose(t, p)
	}
}
