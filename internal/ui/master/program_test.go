//go:build unix

package master

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// TestMain lets the test binary act as the program, so that the tests run the code as it was built, with the race detector
// if enabled.
func TestMain(m *testing.M) {
	if os.Getenv(roleVariable) == "program" {
		os.Args[0] = "embedded"
		os.Exit(cli.Run(context.Background(), NewEmbeddedRoot(), os.Args[1:]))
	}
	harness.Main(m.Run, nil)
}

const roleVariable = "EMBEDDED_TEST_ROLE"

// asProgram is the environment that makes the test binary act as the program. The timeouts are long, so that a slow machine
// cannot fail tests that are not about timeouts.
var asProgram = []string{roleVariable + "=program", "LOGBRAID_CLOSE_TIMEOUT=5m", "LOGBRAID_BLOCK_TIMEOUT=5m"}

func self(t *testing.T) string {
	t.Helper()
	path, err := os.Executable()
	testutil.Must(t, err)
	return path
}

func startProgram(t *testing.T, dir string, args ...string) *harness.Process {
	t.Helper()
	return harness.Start(t, harness.Command{Name: "embedded", Args: append([]string{self(t)}, args...), Env: asProgram, Dir: dir})
}

// run runs the program until it exits.
func run(t *testing.T, dir string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	p := startProgram(t, dir, args...)
	code = p.Wait()
	return code, p.Stdout(), p.Stderr()
}

// untilStderr waits until the program has printed text to standard error.
func untilStderr(t *testing.T, p *harness.Process, text string) {
	t.Helper()
	harness.Until(t, "embedded to say "+text, func() bool { return strings.Contains(p.Stderr(), text) })
}

// entry is a log line, decoded as generic JSON.
type entry map[string]any

func (e entry) text(key string) string { s, _ := e[key].(string); return s }

func readLog(t *testing.T, dir string) []entry {
	t.Helper()
	text := testutil.ReadFile(t, filepath.Join(dir, "logs", "app.jsonl"))
	var all []entry
	next := map[string]float64{}
	for line := range strings.Lines(text) {
		var e entry
		if err := json.Unmarshal([]byte(line), &e); err != nil {
			t.Fatalf("%v: %s", err, line)
		}
		if next[e.text("run")]++; e["seq"] != next[e.text("run")] {
			t.Fatalf("seq is %v, want %v: %s", e["seq"], next[e.text("run")], line)
		}
		all = append(all, e)
	}
	return all
}

func countMatches(all []entry, match func(entry) bool) (n int, one entry) {
	for _, e := range all {
		if match(e) {
			n++
			one = e
		}
	}
	return n, one
}

// parseReport parses the report into each worker's accepted, written, dropped and lost counts.
func parseReport(t *testing.T, stdout string) map[string][4]int {
	t.Helper()
	rows := map[string][4]int{}
	for line := range strings.Lines(stdout) {
		f := strings.Fields(strings.ReplaceAll(line, ",", ""))
		if len(f) < 7 || f[6] != "s" {
			continue
		}
		var r [4]int
		for i := range r {
			n, err := strconv.Atoi(f[1+i])
			if err != nil {
				t.Fatalf("%v in %q", err, line)
			}
			r[i] = n
		}
		rows[f[0]] = r
	}
	return rows
}
