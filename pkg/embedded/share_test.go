package embedded

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/needs"
)

func TestShare(t *testing.T) {
	needs.Sockets(t)
	dir := t.TempDir()
	start := func(cfg Config) (*Master, *strings.Builder) {
		warnings := new(strings.Builder)
		cfg.Dir, cfg.Share, cfg.ConsoleErr, cfg.FSync, cfg.NoEnvWarning = dir, true, warnings, "never", true
		m, err := Start(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = m.Close(t.Context()) })
		return m, warnings
	}
	log := func(m *Master, n int) {
		p, err := m.Publisher("w1")
		if err != nil {
			t.Fatal(err)
		}
		for range n {
			p.Logger("job").Info("of " + m.Job())
		}
	}
	finish := func(m *Master, want int) {
		t.Helper()
		err := m.Close(t.Context())
		text, _ := os.ReadFile(filepath.Join(dir, "app.jsonl"))
		s := m.Stats().Collector
		if n := strings.Count(string(text), `"of `+m.Job()); err != nil || n != want || s.Written != uint64(want) || !s.SinceStart.Complete() {
			t.Fatalf("want %d records: %d in the file, %d counted, %v, %v", want, n, s.Written, s.SinceStart, err)
		}
	}

	leader, _ := start(Config{})
	brief, quiet := start(Config{})
	heir, warnings := start(Config{Prefix: "other"})
	if brief.Collector() != nil || quiet.Len() > 0 || !strings.Contains(warnings.String(), "LOGBRAID_PREFIX") {
		t.Fatalf("collector %v, warnings %q and %q", brief.Collector(), quiet, warnings)
	}
	if _, err := Start(t.Context(), Config{Dir: dir}); !errors.Is(err, ErrRunning) || !strings.Contains(err.Error(), "Config.Share") {
		t.Fatal(err)
	}
	log(leader, 1)
	log(brief, 2)
	log(heir, 3)
	finish(brief, 2)
	finish(leader, 1)
	log(heir, 4)
	finish(heir, 7)
}
