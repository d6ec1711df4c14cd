//go:build unix

package embedded

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func init() {
	hide := func(_ []string, a slog.Attr) slog.Attr {
		if text := a.Value.String(); strings.Contains(text, "s3cret") {
			return slog.String(a.Key, strings.ReplaceAll(text, "s3cret", "***"))
		}
		if a.Key == "user" { // like a hash, it gives another result if it is applied twice
			return slog.String(a.Key, "#"+a.Value.String())
		}
		return a
	}
	run := func(ctx context.Context, pub *publisher.Publisher) error {
		return mainFailures[os.Getenv("CASE")].run(ctx, pub)
	}
	otherRoles["failing worker"] = func() {
		publisher.MainWith(func(cfg *publisher.Config) { cfg.ReplaceAttr = hide }, run)
	}
	otherRoles["waiting worker"] = func() {
		publisher.Main(func(ctx context.Context, _ *publisher.Publisher) error {
			fmt.Println("up")
			<-ctx.Done()
			return fmt.Errorf("after 3 files: %w", ctx.Err())
		})
	}
	otherRoles["master without a console"] = func() {
		MainWith(func(cfg *Config) { cfg.ConsoleErr = io.Discard }, func(ctx context.Context, m *Master) error {
			cmd := m.Command(ctx, "load", testutil.Value(os.Executable()))
			cmd.Env = append(cmd.Env, "EMBEDDED_TEST_ROLE=failing worker", "CASE=error")
			cmd.Stderr, cmd.Tee = os.Stderr, true
			_ = cmd.Run() // the master logs the exit status
			return nil
		})
	}
	otherRoles["failing master"] = func() {
		MainWith(func(cfg *Config) { cfg.ReplaceAttr = hide }, func(ctx context.Context, _ *Master) error {
			return run(ctx, publisher.Default())
		})
	}
}

var errWithSecret = errors.New("bad s3cret")

const redactedReason = "bad ***"

var mainFailures = map[string]struct {
	run      func(context.Context, *publisher.Publisher) error
	code     int
	problems string // the records at warn and above, without "program stopped"
	job      string // its status, for a master
}{
	"error": {
		run:  func(context.Context, *publisher.Publisher) error { return errWithSecret },
		code: 1, problems: "error program failed", job: "failed",
	},
	"error of a task": {
		run: func(ctx context.Context, _ *publisher.Publisher) error {
			return publisher.Do(ctx, func(context.Context) error { return errWithSecret }, "user", "ann")
		},
		code: 1, problems: "error program failed", job: "failed",
	},
	"Close": {
		run: func(ctx context.Context, pub *publisher.Publisher) error { return pub.Close(ctx) },
		job: "ok",
	},
	"error after Close": {
		run: func(ctx context.Context, pub *publisher.Publisher) error {
			defer pub.Close(ctx)
			return errWithSecret
		},
		code: 1, problems: "error program failed", job: "failed",
	},
	"panic through Close": {
		run: func(ctx context.Context, pub *publisher.Publisher) error {
			defer pub.Close(ctx)
			panic(errWithSecret)
		},
		code: 2, problems: "fatal panic: " + redactedReason, job: "failed",
	},
	"panic that Close cannot recover": {
		run: func(ctx context.Context, pub *publisher.Publisher) error {
			defer func() { _ = pub.Close(ctx) }()
			panic(errWithSecret)
		},
		code: 2, problems: "fatal panic: " + redactedReason, job: "failed",
	},
	"error joined with a cancellation": {
		run: func(ctx context.Context, _ *publisher.Publisher) error {
			return fmt.Errorf("save: %w", errors.Join(terminateSelf(ctx), errWithSecret))
		},
		code: 1, problems: "error program failed", job: "failed",
	},
	"joined cancellations": {
		run: func(ctx context.Context, _ *publisher.Publisher) error {
			return errors.Join(fmt.Errorf("load: %w", terminateSelf(ctx)), context.Cause(ctx))
		},
		code: -1, job: "killed",
	},
}

func terminateSelf(ctx context.Context) error {
	_ = syscall.Kill(os.Getpid(), syscall.SIGTERM)
	<-ctx.Done()
	return ctx.Err()
}

// runMainFailure runs one of mainFailures as a "worker" or as a kind of "master", and checks how it ends.
func runMainFailure(t *testing.T, entry, name string, env ...string) (log, output string) {
	t.Helper()
	role := "EMBEDDED_TEST_ROLE=failing master"
	if entry == "worker" {
		role = "EMBEDDED_TEST_ROLE=failing worker"
	}
	cmd := testutil.Self(append(env, hermetic.Env(t), role, "CASE="+name, "LOGBRAID_CLOSE_TIMEOUT=1m")...)
	cmd.Dir = t.TempDir()
	dir := filepath.Join(cmd.Dir, "logs")
	var other *Master
	switch entry {
	case "sharing master":
		other = start(t, Config{Dir: dir, Share: true, FSync: "never", ConsoleErr: io.Discard})
		cmd.Env = append(cmd.Env, "LOGBRAID_SHARE=true")
	case "remote master", "worker":
		dir = t.TempDir()
		other = start(t, Config{Dir: dir, Listen: "127.0.0.1:0", FSync: "never", ConsoleErr: io.Discard})
		cmd.Env = append(cmd.Env, "LOGBRAID_JOIN="+testutil.Value(other.JoinToken()), "LOGBRAID_BUFFER_DIR=buffers")
	}
	printed, _ := cmd.CombinedOutput()
	want := mainFailures[name]
	if code := cmd.ProcessState.ExitCode(); code != want.code {
		t.Errorf("got exit code %d, want %d:\n%s", code, want.code, printed)
	}
	if other == nil {
		checkOnlyJob(t, dir, "", want.job)
	} else {
		testutil.Must(t, other.Close(testutil.Context(t)))
	}
	return testutil.ReadFile(t, filepath.Join(dir, "app.jsonl")), string(printed)
}

func TestMainLogsTheReason(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for name, want := range mainFailures {
		for _, entry := range []string{"master", "remote master", "worker"} {
			t.Run(entry+"/"+name, func(t *testing.T) {
				t.Parallel()
				log, _ := runMainFailure(t, entry, name)
				problems, _ := problemsAndDeaths(log)
				problems = strings.TrimLeft(strings.TrimPrefix(problems, "warn program stopped"), ", ")
				if problems != want.problems {
					t.Errorf("got %q, want %q:\n%s", problems, want.problems, log)
				}
				if want.problems != "" && !strings.Contains(log, redactedReason) || strings.Contains(log, "s3cret") {
					t.Errorf("want the reason as %q, got:\n%s", redactedReason, log)
				}
				if strings.Contains(log, `"user":"#ann","contexts":[{"user":"#ann"}]`) != (name == "error of a task") {
					t.Errorf("want a task only with its error, and redacted once, got:\n%s", log)
				}
			})
		}
	}
}

func TestMainPrintsTheReasonOnce(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	const (
		layout      = "LOGBRAID_HANDLERS=default://?layout={level}+{msg}"
		twoConsoles = "LOGBRAID_HANDLERS=default:// console://stdout?layout={msg} console://stderr?level=warn"
	)
	for i, c := range []struct{ entry, name, setting string }{
		{"master", "error", layout},
		{"master", "error", layout + "{fields}"},
		{"master", "error", layout + "+{error:20}"},
		{"master", "error", layout + "+{{error}}"},
		{"master", "error", twoConsoles},
		{"master", "error", "LOGBRAID_LEVELS=fatal"},
		{"master", "error", "LOGBRAID_LEVELS=error"},
		{"master", "error joined with a cancellation", layout},
		{"sharing master", "error", layout},
		{"sharing master", "error", twoConsoles},
		{"remote master", "error", "LOGBRAID_LEVELS=fatal"},
		{"worker", "error", "LOGBRAID_LEVELS=info"},
		{"worker", "error", "LOGBRAID_LEVELS=fatal"},
		{"worker", "error after Close", "LOGBRAID_LEVELS=info"},
		{"worker", "error joined with a cancellation", "LOGBRAID_LEVELS=error"},
	} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			if _, output := runMainFailure(t, c.entry, c.name, c.setting); strings.Count(output, redactedReason) != 1 {
				t.Errorf("%+v: want %q once, got:\n%s", c, redactedReason, output)
			}
		})
	}
}

func TestWorkerPrintsTheReasonOnceInAnOutage(t *testing.T) {
	t.Parallel()
	for _, buffer := range []string{"", "none", "buffers"} {
		t.Run("dir="+buffer, func(t *testing.T) {
			t.Parallel()
			cmd := testutil.Self(hermetic.Env(t), "EMBEDDED_TEST_ROLE=failing worker", "CASE=error", "LOGBRAID_BUFFER_DIR="+buffer,
				"LOGBRAID_NATS_URL=nats://"+silentAddress(t), "LOGBRAID_CLOSE_TIMEOUT=50ms")
			cmd.Dir = t.TempDir()
			if printed, _ := cmd.CombinedOutput(); strings.Count(string(printed), redactedReason) != 1 {
				t.Errorf("want %q once, got:\n%s", redactedReason, printed)
			}
		})
	}
}

// silentAddress returns the address of a server that never answers.
func silentAddress(t *testing.T) string {
	listener := testutil.Value(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { _ = listener.Close() })
	return listener.Addr().String()
}

func TestReasonOfMastersWorkerIsLoggedOnceAndReachesItsStderr(t *testing.T) {
	t.Parallel()
	for _, stream := range []string{"unset", "redirected", "tee"} {
		dir, redirected := t.TempDir(), stream != "unset"
		m := start(t, Config{Dir: dir, FSync: "never", ConsoleErr: io.Discard})
		cmd := m.Command(t.Context(), "w1", testutil.Value(os.Executable()))
		cmd.Tee = stream == "tee"
		cmd.Env = append(cmd.Env, "EMBEDDED_TEST_ROLE=failing worker", "CASE=error")
		var stderr strings.Builder
		if redirected {
			cmd.Stderr = &stderr
		}
		if err := cmd.Run(); fmt.Sprint(err) != "exit status 1" {
			t.Errorf("got %v, want exit status 1", err)
		}
		testutil.Must(t, m.Close(testutil.Context(t)))
		if log := testutil.ReadFile(t, filepath.Join(dir, "app.jsonl")); strings.Count(log, redactedReason) != 1 {
			t.Errorf("%s: want %q once in the log, got:\n%s", stream, redactedReason, log)
		}
		if redirected && strings.Count(stderr.String(), redactedReason) != 1 {
			t.Errorf("%s: want %q once on the worker's standard error, got:\n%s", stream, redactedReason, &stderr)
		}
	}
}

func TestStoppingUnfinishedWorkerIsNoProblem(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	m := start(t, testConfig(dir))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	cmd := m.Command(ctx, "w1", testutil.Value(os.Executable()))
	cmd.Env = append(cmd.Env, "EMBEDDED_TEST_ROLE=waiting worker")
	out := testutil.Value(cmd.StdoutPipe())
	testutil.Must(t, cmd.Start())
	testutil.Value(out.Read(make([]byte, 1)))
	cancel()
	if err := cmd.Wait(); err != context.Canceled || cmd.ProcessState.String() != "signal: terminated" {
		t.Errorf("got %v after %v, want context.Canceled after SIGTERM", err, cmd.ProcessState)
	}
	testutil.Must(t, m.Close(testutil.Context(t)))
	log := testutil.ReadFile(t, filepath.Join(dir, "app.jsonl"))
	problems, deaths := problemsAndDeaths(log)
	if problems != "" || deaths > 0 || !strings.Contains(log, "after 3 files") {
		t.Errorf("got the problems %q and %d deaths, want none, and the worker's progress:\n%s", problems, deaths, log)
	}
}

// The outer master logs what the inner one prints, so the worker must leave its error to the outer console.
func TestReasonIsLoggedOnceUnderNestedMasterWithoutConsole(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	m := start(t, Config{Dir: dir, FSync: "never", ConsoleErr: io.Discard})
	cmd := m.Command(t.Context(), "w1", testutil.Value(os.Executable()))
	cmd.Dir = t.TempDir()
	cmd.Env = append(cmd.Env, "EMBEDDED_TEST_ROLE=master without a console", "LOGBRAID_CLOSE_TIMEOUT=1m")
	testutil.Must(t, cmd.Run())
	testutil.Must(t, m.Close(testutil.Context(t)))
	if log := testutil.ReadFile(t, filepath.Join(dir, "app.jsonl")); strings.Count(log, redactedReason) != 1 {
		t.Errorf("want %q once in the log, got:\n%s", redactedReason, log)
	}
}
