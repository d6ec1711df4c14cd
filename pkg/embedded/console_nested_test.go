//go:build unix

package embedded

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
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
	default:
		publisher.Warn("slow request")
		return nil
	}
	return child.Run()
}

func TestNestedMastersWarningIsPrintedOnce(t *testing.T) {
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
