//go:build unix

package faults

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// runJob runs a job to its end, and returns what it printed.
func runJob(t *testing.T, dir string, args ...string) string {
	t.Helper()
	args = append([]string{"--dir", dir, "--close-timeout", "2m"}, args...)
	out, err := exec.Command(harness.Program(t, "embedded"), args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%q: %v\n%s", args, err, out)
	}
	return string(out)
}

// retainedMessages returns the lines that the jobs printed, as far as the log has them. The log must be complete.
func retainedMessages(t *testing.T, dir string) (msgs []string) {
	t.Helper()
	program := harness.Program(t, "collector")
	if out, err := exec.Command(program, "verify", dir).CombinedOutput(); err != nil {
		t.Fatalf("verify: %v\n%s", err, out)
	}
	out := testutil.Value(exec.Command(program, "logs", "--dir", dir, "--logger", "stdout", "--json").Output())
	for line := range strings.Lines(string(out)) {
		var r struct{ Msg string }
		testutil.Must(t, json.Unmarshal([]byte(line), &r))
		msgs = append(msgs, r.Msg)
	}
	return msgs
}

// logBytes returns the size of the files at the top of a log directory.
func logBytes(dir string) (total int64) {
	for _, name := range testutil.Value(filepath.Glob(dir + "/*.*l*")) {
		if info := testutil.Value(os.Stat(name)); !info.IsDir() {
			total += info.Size()
		}
	}
	return total
}

func TestKeepBoundsAllFilesTogether(t *testing.T) {
	t.Parallel()
	const lines, limit = 12_000, 1 << 20
	dir := t.TempDir()
	runJob(t, dir, "--keep", "1MiB", "--handler", "default://?compress=none", "--handler", "json://"+dir+"/{logger}.jsonl",
		"--", "seq", strconv.Itoa(lines))
	if size := logBytes(dir); size < limit/2 || size > limit+limit/10 {
		t.Errorf("got %d bytes, want about %d", size, limit)
	}
	msgs := retainedMessages(t, dir)
	if len(msgs) == 0 || len(msgs) == lines || msgs[0] != strconv.Itoa(lines-len(msgs)+1) {
		t.Errorf("got %d records, want the last of %d without a hole", len(msgs), lines)
	}
}

func TestAddingALimitKeepsTheLog(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	const lines = 15_000 // more than 2 MB
	for name, c := range map[string]struct {
		args  []string
		warns bool
	}{
		"keep":      {args: []string{"--keep", "1MiB"}},
		"max_total": {args: []string{"--handler", "json://app.jsonl?rotate=100KiB&max_total=1MiB"}, warns: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			runJob(t, dir, "--", "seq", strconv.Itoa(lines))
			for job := range 2 {
				out := runJob(t, dir, append(c.args, "--", "echo", "after")...)
				if warned := strings.Contains(out, "log exceeds its size limit"); warned != (c.warns && job == 0) {
					t.Errorf("job %d printed:\n%s", job, out)
				}
			}
			if got := len(retainedMessages(t, dir)); got != lines+2 {
				t.Errorf("got %d records, want all %d", got, lines+2)
			}
		})
	}
}
