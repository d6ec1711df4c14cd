//go:build integration

package vm

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/hermetic"
)

func TestMain(m *testing.M) { hermetic.Run(m.Run) }

// testdata is where .ci/vm puts that directory.
const testdata = "/src/tests/vm/testdata"

func needGuest(t testing.TB) {
	t.Helper()
	parameters, _ := os.ReadFile("/proc/cmdline")
	if !slices.Contains(strings.Fields(string(parameters)), "logbraid.guest") {
		t.Skip("runs only in the guest of .ci/full vm")
	}
}

// startAsRoot starts a script on the guest itself, which is also the NFS server.
func startAsRoot(t testing.TB, script string) *harness.Process {
	t.Helper()
	return harness.Start(t, harness.Command{Name: script, Args: []string{"bash", "-ec", script}})
}

// asRoot runs a script that must succeed, and returns its standard output.
func asRoot(t testing.TB, script string) string {
	t.Helper()
	p := startAsRoot(t, script)
	p.WaitOK()
	return p.Stdout()
}

// logUpTo lets a steady program log its records up to the number last.
func logUpTo(p *harness.Process, last int) {
	p.Send(strconv.Itoa(last))
	p.WaitLine("logged")
}

// stepField is the text by which a steady program's record can be found in JSON lines.
func stepField(number int) string { return fmt.Sprintf(`"step":%d,`, number) }

// awaitText waits until a file contains text at least count times.
func awaitText(t testing.TB, path, text string, count int) {
	t.Helper()
	harness.Until(t, fmt.Sprintf("%d of %q in %s", count, text, path), func() bool {
		content, _ := os.ReadFile(path)
		return strings.Count(string(content), text) >= count
	})
}

// checkSteps checks that JSON lines have a steady program's records from 1 to last: whole, in order, each once.
func checkSteps(t testing.TB, lines string, last int) {
	t.Helper()
	pad := strings.Repeat("x", 8000)
	var steps []int
	for line := range strings.Lines(lines) {
		var record struct {
			Step int
			Pad  string
		}
		if err := json.Unmarshal([]byte(line), &record); err != nil {
			t.Errorf("line %.200q: %v", line, err)
		}
		if record.Pad == pad {
			steps = append(steps, record.Step)
		}
	}
	if len(steps) != last {
		t.Errorf("got %d whole records, want %d", len(steps), last)
	}
	for i, step := range steps {
		if step != i+1 {
			t.Fatalf("got record %d, want record %d", step, i+1)
		}
	}
}

func checkContains(t testing.TB, output, want string) {
	t.Helper()
	if !strings.Contains(output, want) {
		t.Errorf("want %q in:\n%s", want, output)
	}
}

// checkComplete checks the output of logbraid verify.
func checkComplete(t testing.TB, output string) {
	t.Helper()
	checkContains(t, output, "\ncomplete")
}
