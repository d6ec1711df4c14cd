package publisher_test

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"runtime/pprof"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// crashUnderMain is a program with the default buffer directory, which panics with a secret.
func crashUnderMain(given publisher.Config) error {
	os.Setenv("LOGBRAID_NATS_URL", given.NATS.URL)
	scenario := os.Getenv(scenarioEnv)
	var configure func(*publisher.Config)
	switch scenario {
	case "early logger":
		publisher.Default()
	case "rule":
		configure = func(cfg *publisher.Config) { cfg.ReplaceAttr = func(_ []string, a slog.Attr) slog.Attr { return a } }
	case "NoCrashOutput":
		setOwnCrashOutput()
		configure = func(cfg *publisher.Config) { cfg.NoCrashOutput = true }
	}
	publisher.MainWith(configure, func(ctx context.Context, pub *publisher.Publisher) error {
		switch scenario {
		case "own output in run":
			setOwnCrashOutput()
			fallthrough
		case "in run":
			panicWithSecret(ctx)
		case "restarted":
			_ = pub.Close(ctx)
			pub.Logger("").Info("again")
		}
		go pprof.Do(ctx, pprof.Labels("user", "hunter2"), panicWithSecret)
		select {}
	})
	return nil
}

func panicWithSecret(context.Context) {
	go func() { select {} }() // it keeps the labels, which pprof.Do removes during the panic
	panic("wrong password\nhunter2")
}

func setOwnCrashOutput() {
	own := testutil.Value(os.Create(filepath.Join(os.Getenv("XDG_STATE_HOME"), "crash.txt")))
	_ = debug.SetCrashOutput(own, debug.CrashOptions{})
}

// crashAndDrain runs crashUnderMain, delivers what it has left, and returns its state directory and its fatal records.
func crashAndDrain(t *testing.T, scenario string) (state string, fatal []record.Record) {
	b := startServer(t)
	c := startCollector(t, b, nil)
	state = t.TempDir()
	w := start(t, "Main crashes", "", b.url(), scenarioEnv+"="+scenario, "XDG_STATE_HOME="+state, "GOTRACEBACK=all")
	if ended := w.Wait(); ended.ExitCode() != 2 {
		t.Fatalf("the child ended with %v, want exit status 2", ended)
	}
	for _, dir := range filesIn(state, "logbraid/*") {
		drain(t, dir, b)
		checkNoFiles(t, dir)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, run := range c.runs {
		for _, line := range run.lines {
			if r := parse(t, line); r.Level == record.Fatal {
				fatal = append(fatal, r)
			}
		}
	}
	return state, fatal
}

func TestMainLogsAPanicInAnyGoroutine(t *testing.T) {
	for scenario, want := range map[string]string{
		"goroutine":    "panic: wrong password",
		"early logger": "panic: wrong password",
		"restarted":    "panic: wrong password",
		"in run":       "panic: wrong password\nhunter2",
		"rule":         "panic: (redacted)",
	} {
		t.Run(scenario, func(t *testing.T) {
			t.Parallel()
			_, fatal := crashAndDrain(t, scenario)
			if len(fatal) != 1 || fatal[0].Msg != want || !strings.Contains(fatal[0].Stack, "panicWithSecret") {
				t.Fatalf("got %+v, want one record %q with its stack", fatal, want)
			}
			if hasSecret := strings.Contains(string(fatal[0].Line), "hunter2"); hasSecret == (scenario == "rule") {
				t.Errorf("got %s, want the value and the labels unless there is a rule", fatal[0].Line)
			}
		})
	}
}

func TestProgramUnderMainKeepsItsOwnCrashOutput(t *testing.T) {
	for _, scenario := range []string{"NoCrashOutput", "own output in run"} {
		t.Run(scenario, func(t *testing.T) {
			t.Parallel()
			state, _ := crashAndDrain(t, scenario)
			if got := testutil.ReadFile(t, filepath.Join(state, "crash.txt")); !strings.Contains(got, "panic: wrong password") {
				t.Errorf("got the crash output %q, want the panic", got)
			}
		})
	}
}
