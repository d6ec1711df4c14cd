package embedded

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/base/diagnostics"
	"github.com/logbraid/logbraid/internal/base/problem"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestConfigFromEnv(t *testing.T) {
	t.Setenv("LOGBRAID_HANDLERS", "nosuch://") // a handler's origin is looked up in the process's environment
	dir := t.TempDir()
	handler := "json://" + strings.ReplaceAll(dir, " ", "%20") + "/a.jsonl" // spaces separate the handlers
	got, err := configFromEnv([]string{
		"LOGBRAID_DIR=" + dir, "LOGBRAID_HANDLERS=" + handler + " console://stderr", "LOGBRAID_FSYNC=always",
		"LOGBRAID_PREFIX=p", "LOGBRAID_LISTEN=127.0.0.1:4333", "LOGBRAID_CLOSE_TIMEOUT=3s",
		"LOGBRAID_APP=etl", "LOGBRAID_LEVELS=info,a=debug", "LOGBRAID_BUFFER=1MiB", "LOGBRAID_BATCH_COMPRESSION=s2", "PATH=/bin",
	})
	want := Config{
		Dir: dir, App: "etl", Handlers: []string{handler, "console://stderr"}, FSync: "always",
		Prefix: "p", Listen: "127.0.0.1:4333", Port: 4333, CloseTimeout: 3 * time.Second, Levels: "info,a=debug", Buffer: 1 << 20, BatchCompression: "s2",
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v\nwant %+v", got, err, want)
	}

	got, err = configFromEnv([]string{"LOGBRAID_DIR=" + dir, "LOGBRAID_LEVELS="})
	if err != nil || got.Levels != "" || got.Buffer != 0 || got.App != "" || got.Port != 0 || len(got.Handlers) != 0 {
		t.Errorf("without settings: got %+v, %v; want no error, and no levels, buffer, app, port or handlers",
			got, err)
	}

	_, err = configFromEnv([]string{
		"LOGBRAID_LISTEN=0.0.0.0:x", "LOGBRAID_FSYNC=x", "LOGBRAID_HANDLERS=nosuch://", "LOGBRAID_LEVELS=loud",
		"LOGBRAID_OVERFLOW=burst", "LOGBRAID_HANDLER=x",
	})
	var settings []string
	for _, p := range problem.FromError(err) {
		settings = append(settings, p.Setting)
	}
	for _, want := range []string{"LISTEN", "FSYNC", "HANDLERS", "LEVELS", "OVERFLOW", "HANDLER"} {
		n := 0
		for _, s := range settings {
			if s == "LOGBRAID_"+want {
				n++
			}
		}
		if n != 1 {
			t.Errorf("LOGBRAID_%s is told %d times, want once:\n%v", want, n, err)
		}
	}
	if !strings.Contains(err.Error(), "did you mean LOGBRAID_HANDLERS?") {
		t.Errorf(`got %v, want "did you mean LOGBRAID_HANDLERS?"`, err)
	}
}

// A library's FromEnv and Close leave the host's master running, even if it closes twice. Both log into one log.
func TestFromEnv(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("LOGBRAID_DIR", dir)
	t.Setenv("LOGBRAID_FIELDS", "trial=17")
	host, err := FromEnv(t.Context())
	testutil.Must(t, err)
	library, err := FromEnv(t.Context())
	if testutil.Must(t, err); library.Job() != host.Job() {
		t.Error("the second call gives another master")
	}
	pub, err := publisher.FromEnv()
	testutil.Must(t, err)
	pub.Logger("library").Info("first")
	testutil.Must(t, errors.Join(pub.Close(t.Context()), library.Close(t.Context()), library.Close(t.Context())))
	for range 5000 {
		publisher.Info("later")
	}
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	testutil.Must(t, host.Close(cancelled))
	if n := count(readLog(t, dir), func(e entry) bool { return e.Worker == "master" && e.Trial == 17 }); n != 5001 {
		t.Errorf("got %d records, want 5001", n)
	}
	next, err := FromEnv(t.Context())
	testutil.Must(t, err)
	testutil.Must(t, next.Close(t.Context()))
}

// The program's changes win over the variables without a warning. A variable that no master reads still gets one.
func TestFromEnvWithOverridesVariables(t *testing.T) {
	overridden, dir := filepath.Join(t.TempDir(), "unused"), t.TempDir()
	t.Setenv("LOGBRAID_DIR", overridden)
	t.Setenv("LOGBRAID_APP", "etl")
	t.Setenv("LOGBRAID_NATS_PASSWORD", "s3cret")
	var warnings testutil.Buffer
	m, err := FromEnvWith(t.Context(), func(cfg *Config) {
		cfg.Dir = dir
		cfg.App += "-night"
		cfg.Diagnostics = diagnostics.Logfmt(&warnings, slog.LevelWarn)
	})
	testutil.Must(t, err)
	publisher.Info("started")
	testutil.Must(t, m.Close(testutil.Context(t)))

	log := testutil.ReadFile(t, filepath.Join(dir, "app.jsonl"))
	if want := `"msg":"started","app":"etl-night"`; !strings.Contains(log, want) {
		t.Errorf("got the log\n%swant %s", log, want)
	}
	if _, err := os.Stat(overridden); err == nil {
		t.Error("the directory of LOGBRAID_DIR exists, want only that of configure")
	}
	if want := " variables=LOGBRAID_NATS_PASSWORD "; !strings.Contains(warnings.String(), want) {
		t.Errorf("got the warnings %q, want one with %q", &warnings, want)
	}
}

// A refused call neither starts a master nor keeps one running.
func TestFromEnvWithRefusesInvalidAndLateSettings(t *testing.T) {
	t.Setenv("LOGBRAID_DIR", t.TempDir())
	expectRefusal := func(configure func(*Config), reason string) {
		t.Helper()
		m, err := FromEnvWith(t.Context(), configure)
		if m != nil || !errors.Is(err, ErrInvalidConfig) || !strings.Contains(err.Error(), reason) {
			t.Fatalf("got the master %v and the error %v, want only an ErrInvalidConfig with %q", m, err, reason)
		}
	}
	expectRefusal(func(cfg *Config) { cfg.FSync = "sometimes" }, "sometimes")

	m := testutil.Value(FromEnv(t.Context()))
	expectRefusal(func(cfg *Config) { cfg.Levels = "debug" }, "already started")
	testutil.Value(m.Publisher("w1"))
	testutil.Must(t, m.Close(testutil.Context(t)))
	if _, err := m.Publisher("w1"); !errors.Is(err, ErrClosed) {
		t.Errorf("got %v after Close of the only handle, want ErrClosed", err)
	}
}

func TestStartReportsIgnoredVariablesAndHidesSecrets(t *testing.T) {
	var warnings strings.Builder
	cfg := testConfig(t.TempDir())
	cfg.Diagnostics = diagnostics.Logfmt(&warnings, slog.LevelWarn)
	for name, value := range map[string]string{
		"FSYNC": "always", "ALERT": "http://127.0.0.1:1/s3cret", "HANDLERS": "otlp://u:s3cret@127.0.0.1:1", "NATS_PASSWORD": "s3cret", "FSINK": "1s",
		"JOIN": "s3cret", "DIR": cfg.Dir, "DELIVERY": "direct", "LEVELS": "debug", "FIELDS": "trial=17",
	} {
		t.Setenv("LOGBRAID_"+name, value)
	}
	m := start(t, cfg)
	if want := "variables=LOGBRAID_HANDLERS,LOGBRAID_FSYNC,LOGBRAID_ALERT,LOGBRAID_NATS_PASSWORD,LOGBRAID_JOIN,LOGBRAID_FSINK from=logbraid\n"; !strings.HasSuffix(warnings.String(), want) {
		t.Errorf("got %swant %s", &warnings, want)
	}
	for _, env := range [][]string{m.WorkerEnv("w1"), m.ReaderEnv(), m.Command(t.Context(), "w1", "true").Env} {
		for name, value := range environment(append(os.Environ(), env...)) {
			if strings.Contains(value, "s3cret") {
				t.Errorf("%s is passed on, want no variable with the secret", name)
			}
		}
	}
}

func TestMastersOwnRecordsAreRedacted(t *testing.T) {
	t.Setenv("LOGBRAID_FSYNC", "never")
	var warnings strings.Builder
	cfg := testConfig(t.TempDir())
	cfg.FSync = "never"
	cfg.Diagnostics = diagnostics.Logfmt(&warnings, slog.LevelWarn)
	cfg.ReplaceAttr = func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == "msg" {
			a.Value = slog.StringValue("***")
		}
		return a
	}
	cfg.ReplaceOriginal = func(_ []string, a slog.Attr) slog.Attr {
		if trial, ok := a.Value.Any().([]int); ok {
			a.Value = slog.IntValue(trial[0])
		}
		return a
	}
	cfg.ContextAttrs = func(context.Context) []slog.Attr { return []slog.Attr{slog.Any("trial", []int{17})} }
	m := start(t, cfg)
	pub, err := m.Publisher("master")
	testutil.Must(t, err)
	slog.New(pub.SlogHandler()).InfoContext(t.Context(), "s3cret")
	testutil.Must(t, m.Close(testutil.Context(t)))
	if all := readLog(t, cfg.Dir); count(all, func(e entry) bool { return e.Msg == "***" && e.Trial == 17 }) != 1 || warnings.Len() > 0 {
		t.Errorf("want 1 record \"***\" with trial 17 and no diagnostics, got %+v and diagnostics:\n%s",
			all, &warnings)
	}
}
