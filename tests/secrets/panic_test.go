//go:build unix

package secrets

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

const (
	panicMainVariable = "TEST_PANIC_MAIN"
	panicTextVariable = "TEST_PANIC_TEXT"
	cleanupLine       = "cleaned up after Main"
)

// panicIfAsked panics in a task, under the Main of either package.
func panicIfAsked() {
	hide := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == "stack" { // as a rule does that allows only known keys
			return slog.Attr{}
		}
		if a.Value.Kind() == slog.KindString {
			a.Value = slog.StringValue(strings.ReplaceAll(a.Value.String(), secret, "***"))
		}
		return a
	}
	work := func(ctx context.Context) error {
		return publisher.Do(ctx, func(context.Context) error {
			panic(fmt.Errorf("cannot get %s\nfrom the server", os.Getenv(panicTextVariable)))
		}, "trial", 17)
	}
	switch os.Getenv(panicMainVariable) {
	case "publisher":
		defer fmt.Println(cleanupLine)
		publisher.MainWith(func(cfg *publisher.Config) { cfg.ReplaceAttr = hide },
			func(ctx context.Context, _ *publisher.Publisher) error { return work(ctx) })
	case "embedded":
		defer fmt.Println(cleanupLine)
		embedded.MainWith(func(cfg *embedded.Config) { cfg.ReplaceAttr = hide },
			func(ctx context.Context, _ *embedded.Master) error { return work(ctx) })
	}
}

// checkPanicRecord checks that a log has one record of the panic, with its task and stack.
func checkPanicRecord(t *testing.T, dir, shown string) {
	t.Helper()
	log := testutil.ReadFile(t, filepath.Join(dir, "app.jsonl"))
	var panics []string
	for line := range strings.Lines(log) {
		if strings.Contains(line, `"msg":"panic: cannot get `+shown) {
			panics = append(panics, line)
		}
	}
	if len(panics) != 1 || strings.Contains(log, secret) {
		t.Fatalf("want one record of the panic, and no secret; got:\n%s", log)
	}
	for _, want := range []string{`"level":"fatal"`, `"trial":17`, "from the server", "secrets.panicIfAsked"} {
		if !strings.Contains(panics[0], want) {
			t.Errorf("want %s in %s", want, panics[0])
		}
	}
}

func TestRulesCoverPanicUnderRun(t *testing.T) {
	for _, main := range []string{"publisher", "embedded"} {
		for name, text := range map[string]string{"with a secret": secret, "without": "orders"} {
			t.Run(main+"/"+name, func(t *testing.T) {
				t.Parallel()
				shown := strings.ReplaceAll(text, secret, "***")
				dir := t.TempDir()
				cmd := exec.Command(harness.Program(t, "logbraid"), "run", "-q", "--dir", dir, "--", testutil.Value(os.Executable()))
				cmd.Env = append(os.Environ(), panicMainVariable+"="+main, panicTextVariable+"="+text)
				output, err := cmd.CombinedOutput()
				if cmd.ProcessState.ExitCode() != 2 || strings.Count(string(output), "goroutine 1 [running]:\n") != 1 {
					t.Errorf("got %v, want exit status 2 and one trace:\n%s", err, output)
				}
				if text == shown && !strings.Contains(string(output), cleanupLine) {
					t.Errorf("want a panic without a secret to pass through the caller of Main, got:\n%s", output)
				}
				checkPanicRecord(t, dir, shown)
			})
		}
	}
}

func TestRulesCoverPanicUnderMaster(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	m := startMaster(t, dir)
	worker := m.Command(t.Context(), "load", testutil.Value(os.Executable()))
	worker.Env = append(worker.Env, panicMainVariable+"=publisher", panicTextVariable+"="+secret)
	if err := worker.Run(); worker.ProcessState.ExitCode() != 2 {
		t.Fatalf("got %v, want exit status 2", err)
	}
	testutil.Must(t, m.Close(testutil.Context(t)))
	checkPanicRecord(t, dir, "***")
}
