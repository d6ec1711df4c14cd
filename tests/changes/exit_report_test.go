//go:build unix

package changes

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A worker from an earlier start holds records that cannot be delivered yet. The master's final message, table and exit code
// agree about them, and the next start delivers them.
func TestMasterExitReportsUndeliveredBuffers(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	buffers := filepath.Join(dir, ".logbraid", "buffer")
	old := harness.Start(t, harness.Command{Args: []string{
		harness.Program(t, "collector"), "exec", "--app", "etl", "--worker", "w9", "--buffer-dir", buffers, "--nats-url", "nats://127.0.0.1:1",
		"--", "sh", "-c", "echo one; echo two; echo three; exec cat",
	}})
	buffer := awaitBuffer(t, buffers, "w9", 3)

	const whole = "every accepted record is in the log"
	code, said := master(t, dir, "--close-timeout", "3s", "--", "echo", "hello")
	if code != 3 || !strings.Contains(said, "3 records of those accepted are not in the log yet") || strings.Contains(said, whole) {
		t.Errorf("exit code %d:\n%s", code, said)
	}
	killWithRelay(t, old, buffer)
	code, said = master(t, dir, "--", "echo", "hello again")
	// The relay was killed, so any later output of its command is unknown.
	if code != 0 || !strings.Contains(said, "this start is complete; the directory as a whole is unknown: 1 relay killed") {
		t.Errorf("the next start: exit code %d:\n%s", code, said)
	}
	log := testutil.ReadFile(t, filepath.Join(dir, "app.jsonl"))
	for _, line := range []string{"one", "two", "three", "hello", "hello again"} {
		if n := strings.Count(log, `"msg":"`+line+`"`); n != 1 {
			t.Errorf("%q is in the log %d times", line, n)
		}
	}
}

// master runs the embedded command to completion.
func master(t *testing.T, dir string, args ...string) (code int, stdout string) {
	t.Helper()
	p := harness.Start(t, harness.Command{Args: append([]string{harness.Program(t, "embedded"), "--dir", dir}, args...)})
	code = p.Wait()
	return code, p.Stdout()
}
