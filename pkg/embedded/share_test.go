package embedded

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/internal/base/machine"
	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestMastersShareALogDirectory(t *testing.T) {
	needs.Sockets(t)
	dir := t.TempDir()
	start := func(cfg Config) (*Master, *strings.Builder) {
		warnings := new(strings.Builder)
		cfg.Dir, cfg.Share, cfg.ConsoleErr, cfg.FSync, cfg.NoEnvWarning = dir, true, io.Discard, "never", true
		cfg.Diagnostics = diagnostics.Logfmt(warnings, slog.LevelWarn)
		m, err := Start(t.Context(), cfg)
		testutil.Must(t, err)
		t.Cleanup(func() { _ = m.Close(t.Context()) })
		return m, warnings
	}
	log := func(m *Master, n int) {
		p, err := m.Publisher("w1")
		testutil.Must(t, err)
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
	successor, warnings := start(Config{Prefix: "other"})
	if brief.Collector() != nil || quiet.Len() > 0 || !strings.Contains(warnings.String(), "LOGBRAID_PREFIX") {
		t.Fatalf("collector %v, warnings %q and %q; want no collector, no warnings in the first, "+
			"and LOGBRAID_PREFIX in the second",
			brief.Collector(), quiet, warnings)
	}
	if _, err := Start(t.Context(), Config{Dir: dir}); !errors.Is(err, ErrRunning) || !strings.Contains(err.Error(), "Config.Share") {
		t.Fatalf("got %v, want ErrRunning with a hint at Config.Share", err)
	}
	log(leader, 1)
	log(brief, 2)
	log(successor, 3)
	finish(brief, 2)
	finish(leader, 1)
	log(successor, 4)
	finish(successor, 7)
}

func TestStandbyDeliversPublisherWithoutName(t *testing.T) {
	needs.Sockets(t)
	cfg := testConfig(t.TempDir())
	cfg.Share = true
	start(t, cfg)
	standby := start(t, cfg)
	for name, want := range map[string]string{"": machine.HostName(), "w1": "w1"} {
		p := testutil.Value(standby.Publisher(name))
		p.Logger("job").Info("from " + want)
		testutil.Must(t, p.Flush(testutil.Context(t)))
		got, _ := find(readLog(t, cfg.Dir), func(e entry) bool { return e.Msg == "from "+want })
		if got.Worker != want {
			t.Errorf("Publisher(%q): got the record %+v, want one of the worker %q", name, got, want)
		}
	}
}

func init() { otherRoles["standby panics"] = roleStandbyPanics }

// roleStandbyPanics panics where no Close can recover it.
func roleStandbyPanics() {
	ctx, open := context.Background(), FromEnv
	if os.Getenv("OPEN") == "Start" {
		open = func(ctx context.Context) (*Master, error) {
			return Start(ctx, Config{Dir: os.Getenv("LOGBRAID_DIR"), Share: true})
		}
	}
	m, err := open(ctx)
	if err != nil {
		panic(err)
	}
	if os.Getenv("CLOSES") != "" {
		defer func() { _ = m.Close(ctx) }()
	}
	panic("index is corrupt")
}

// The contract table has the same for Main.
func TestStandbysPanicIsLoggedOnce(t *testing.T) {
	t.Parallel()
	for _, open := range []string{"Start", "FromEnv"} {
		for _, closes := range []string{"", "1"} {
			cfg := testConfig(t.TempDir())
			cfg.Share = true
			m := start(t, cfg)
			startRole(t, "standby panics", "LOGBRAID_DIR="+cfg.Dir, "LOGBRAID_SHARE=true", "OPEN="+open, "CLOSES="+closes).Wait()
			testutil.Must(t, m.Close(testutil.Context(t)))
			testutil.Must(t, start(t, cfg).Close(testutil.Context(t)))
			if all := readLog(t, cfg.Dir); count(all, func(e entry) bool { return e.Msg == "panic: index is corrupt" }) != 1 {
				t.Errorf(`got %s, closes %q: %+v; want 1 record "panic: index is corrupt"`, open, closes, all)
			}
		}
	}
}
