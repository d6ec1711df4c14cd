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
)

// TestMain makes this binary the program, so that what the tests run is what is
// built, race detector included.
func TestMain(m *testing.M) {
	if os.Getenv(roleVariable) == "program" {
		os.Args[0] = "embedded"
		os.Exit(cli.Run(context.Background(), Embedded(), os.Args[1:]))
	}
	harness.Main(m.Run, nil)
}

const roleVariable = "EMBEDDED_TEST_ROLE"

// asProgram makes this test binary the program. How long that waits for its workers is a matter of the tests that are
// about it; for all others a slow machine must not decide.
var asProgram = []string{roleVariable + "=program", "LOGBRAID_CLOSE_TIMEOUT=5m", "LOGBRAID_BLOCK_TIMEOUT=5m"}

func self(t *testing.T) string {
	t.Helper()
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func startProgram(t *testing.T, dir string, args ...string) *harness.Process {
	t.Helper()
	return harness.Start(t, harness.Command{Name: "embedded", Args: append([]string{self(t)}, args...), Env: asProgram, Dir: dir})
}

// run is the program from beginning to end.
func run(t *testing.T, dir string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	p := startProgram(t, dir, args...)
	code = p.Wait()
	return code, p.Stdout(), p.Stderr()
}

// says waits until the program has said something on standard error.
func says(t *testing.T, p *harness.Process, text string) {
	t.Helper()
	harness.Until(t, "embedded to say "+text, func() bool { return strings.Contains(p.Stderr(), text) })
}

// entry is a line of the log, as anybody would read it.
type entry map[string]any

func (e entry) text(key string) string { s, _ := e[key].(string); return s }

func readLog(t *testing.T, dir string) []entry {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "logs", "app.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	var all []entry
	next := map[string]float64{}
	for line := range strings.Lines(string(text)) {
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

func count1(all []entry, match func(entry) bool) (n int, one entry) {
	for _, e := range all {
		if match(e) {
			n++
			one = e
		}
	}
	return n, one
}

// table reads the report: per worker accepted, written, dropped, lost.
func table(t *testing.T, stdout string) map[string][4]int {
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
