//go:build unix

package embedded

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func init() { otherRoles["forker"] = func() { Main(runForker) } }

// runForker starts itself in the first way that $WAYS lists, and passes on the other ways. The last process logs a warning.
func runForker(ctx context.Context, m *Master) error {
	way, rest, _ := strings.Cut(os.Getenv("WAYS"), " ")
	child := testutil.Self("WAYS=" + rest)
	child.Stderr = os.Stderr
	switch way {
	case "Setenv":
		m.Setenv("web")
		child.Env = append(os.Environ(), "WAYS="+rest)
	case "WorkerEnv":
		child.Env = append(child.Env, m.WorkerEnv("web")...)
	case "Command":
		c := m.Command(ctx, "web", child.Path)
		c.Env = append(c.Env, "WAYS="+rest)
		c.Stderr = os.Stderr
		return c.Run()
	case "captured":
		child.Env = append(child.Env, m.WorkerEnv("tool")...)
		child.Stderr = nil
		captured, err := child.CombinedOutput()
		fmt.Printf("%s", captured)
		return err
	case "background":
		child.Env = append(child.Env, m.WorkerEnv("web")...)
		child.Stdin = os.Stdin
		started := testutil.Value(child.StdoutPipe())
		if err := child.Start(); err != nil {
			return err
		}
		_, err := fmt.Fscanln(started, new(string))
		return err
	case "late":
		fmt.Println("started")
		_, _ = io.Copy(io.Discard, os.Stdin)
		publisher.Warn("slow request")
		return nil
	default:
		publisher.Warn("slow request")
		return nil
	}
	return child.Run()
}

func TestNestedMastersWarningIsPrintedOnce(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	for _, c := range []struct {
		ways, handlers string
		captured       int
	}{
		{ways: "Setenv"},
		{ways: "WorkerEnv Command"},
		{ways: "Command", handlers: "json://logs/app.jsonl"}, // no console, so the child prints it
		{ways: "captured", captured: 1},
		{ways: "captured Setenv", captured: 1},
	} {
		t.Run(c.ways, func(t *testing.T) {
			t.Parallel()
			var stdout, stderr strings.Builder
			cmd := testutil.Self(hermetic.Env(t), "EMBEDDED_TEST_ROLE=forker", "WAYS="+c.ways, "LOGBRAID_HANDLERS="+c.handlers)
			cmd.Dir = t.TempDir()
			cmd.Stdout = &stdout
			cmd.Stderr = &stderr
			if err := cmd.Run(); err != nil {
				t.Fatalf("%v\n%s", err, &stderr)
			}
			if got := strings.Count(stderr.String(), "slow request"); got != 1 {
				t.Errorf("got the warning %d times on the master's stderr, want once:\n%s", got, &stderr)
			}
			if got := strings.Count(stdout.String(), "slow request"); got != c.captured {
				t.Errorf("got the warning %d times in the captured output, want %d:\n%s", got, c.captured, &stdout)
			}
		})
	}
}

func TestNestedMasterPrintsItsWarningOnceItsMasterHasGone(t *testing.T) {
	t.Parallel()
	stdin, release, err := os.Pipe()
	testutil.Must(t, err)
	defer stdin.Close()
	output, stderr, err := os.Pipe()
	testutil.Must(t, err)
	defer output.Close()
	cmd := testutil.Self(hermetic.Env(t), "EMBEDDED_TEST_ROLE=forker", "WAYS=background late", "LOGBRAID_CLOSE_TIMEOUT=100ms")
	cmd.Dir = t.TempDir()
	cmd.Stdin = stdin
	cmd.Stderr = stderr
	_ = cmd.Run() // its short Close may time out
	stderr.Close()
	release.Close()
	if got := string(testutil.Value(io.ReadAll(output))); strings.Count(got, "slow request") != 1 {
		t.Errorf("want the warning once, got:\n%s", got)
	}
}
