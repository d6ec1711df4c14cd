//go:build unix

package embedded

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func init() {
	otherRoles["panicking master"] = func() { masterPanics[os.Getenv("CASE")](context.Background()) }
	otherRoles["panic beside an open publisher"] = panicBesideOpenPublisher
}

func startMasterIn(ctx context.Context, dir string) *Master {
	return testutil.Value(Start(ctx, Config{Dir: dir, FSync: "never", CloseTimeout: testutil.Timeout}))
}

// newBufferedPublisher returns a publisher of the program's own, which wants the crash output.
func newBufferedPublisher(m *Master) *publisher.Publisher {
	nats := testutil.Value(m.mode().natsConfig("own"))
	return testutil.Value(publisher.New(publisher.Config{NATS: nats, BufferDir: "buffers"}))
}

// Each of these programs panics, with a master in ./logs.
var masterPanics = map[string]func(ctx context.Context){
	"after a publisher has closed": func(ctx context.Context) {
		_ = newBufferedPublisher(startMasterIn(ctx, "logs")).Close(ctx)
		panic("boom")
	},
	"beside an open publisher": func(ctx context.Context) {
		newBufferedPublisher(startMasterIn(ctx, "logs"))
		panic("boom")
	},
	"after an older master has closed": func(ctx context.Context) {
		older := startMasterIn(ctx, "other")
		startMasterIn(ctx, "logs")
		_ = older.Close(ctx)
		panic("boom")
	},
	"through the Close of an unrelated publisher": func(ctx context.Context) {
		defer startMasterIn(ctx, "logs").Close(ctx)
		defer testutil.Value(publisher.New(publisher.Config{})).Close(ctx)
		panic("boom")
	},
	"through the Close of another master": func(ctx context.Context) {
		defer startMasterIn(ctx, "logs").Close(ctx)
		defer startMasterIn(ctx, "other").Close(ctx)
		panic("boom")
	},
	"through the Close of its own publisher": func(ctx context.Context) {
		m := startMasterIn(ctx, "logs")
		defer m.Close(ctx)
		defer testutil.Value(m.Publisher("w1")).Close(ctx)
		panic("boom")
	},
	"through two calls of its Close": func(ctx context.Context) {
		defer testutil.Value(FromEnv(ctx)).Close(ctx)
		defer testutil.Value(FromEnv(ctx)).Close(ctx)
		panic("boom")
	},
}

func TestMasterLogsItsPanicOnce(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for name := range masterPanics {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cmd := testutil.Self(hermetic.Env(t), "EMBEDDED_TEST_ROLE=panicking master", "CASE="+name)
			cmd.Dir = t.TempDir()
			output, _ := cmd.CombinedOutput()
			if code := cmd.ProcessState.ExitCode(); code != 2 {
				t.Fatalf("got exit code %d, want 2:\n%s", code, output)
			}
			dir := filepath.Join(cmd.Dir, "logs")
			next := start(t, Config{Dir: dir, FSync: "never", ConsoleErr: io.Discard})
			testutil.Must(t, next.Close(testutil.Context(t)))
			log := testutil.ReadFile(t, filepath.Join(dir, "app.jsonl"))
			if strings.Count(log, `"msg":"panic: boom`) != 1 || !strings.Contains(log, "crash_test.go") {
				t.Errorf("want the panic once, with its stack; got:\n%s", log)
			}
		})
	}
}

// The runtime's own report is not redacted, so it must not reach the file of a publisher that is still open.
func TestLoggedPanicStaysOutOfOtherCrashFiles(t *testing.T) {
	t.Parallel()
	for _, first := range []string{"master", "publisher"} {
		cmd := testutil.Self(hermetic.Env(t), "EMBEDDED_TEST_ROLE=panic beside an open publisher", "FIRST="+first)
		cmd.Dir = t.TempDir()
		if output, _ := cmd.CombinedOutput(); !strings.Contains(string(output), "panic: secret") {
			t.Fatalf("%s: want a panic; got:\n%s", first, output)
		}
		for _, path := range testutil.Value(filepath.Glob(filepath.Join(cmd.Dir, "buffers", "*"+crashSuffix))) {
			if strings.Contains(testutil.ReadFile(t, path), "secret") {
				t.Errorf("the panic that a %s has logged is also in %s", first, path)
			}
		}
	}
}

func panicBesideOpenPublisher() {
	ctx := context.Background()
	masterIsFirst := os.Getenv("FIRST") == "master"
	m := testutil.Value(Start(ctx, Config{FSync: "never", NoCrashOutput: !masterIsFirst}))
	if masterIsFirst {
		defer m.Close(ctx)
	} else {
		defer newBufferedPublisher(m).Close(ctx)
	}
	newBufferedPublisher(m)
	panic("secret")
}
