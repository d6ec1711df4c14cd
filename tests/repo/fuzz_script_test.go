//go:build unix

package repo

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/needs"
)

func TestFuzzScriptFailsOnlyOnAFault(t *testing.T) {
	const failed, ranOut = "fuzz: elapsed: 10s\n--- FAIL: FuzzMessage (10.09s)\n", "    context deadline exceeded\n"
	const saved = "\n    Failing input written to testdata/fuzz/FuzzMessage/1\n"
	for name, c := range map[string]struct {
		output, status string
		passes         bool
	}{
		"no finding":            {"fuzz: elapsed: 10s\nPASS\n", "0", true},
		"the time ran out":      {failed + ranOut + "FAIL\n", "1", true},
		"a fault":               {failed + "    --- FAIL: FuzzMessage (0.00s)\n        x_test.go:1: wrong\n" + saved, "1", false},
		"a target's own limit":  {failed + ranOut + saved, "1", false},
		"a package that is bad": {"FAIL\tpkg/collector [build failed]\n", "1", false},
	} {
		const script = `go() { printf %s "$OUTPUT"; return "$STATUS"; }; export -f go; "$BASH" ../../.ci/fuzz 10s '^FuzzMessage$'`
		cmd := exec.Command(needs.Program(t, "bash"), "-c", script)
		cmd.Env = append(os.Environ(), "OUTPUT="+c.output, "STATUS="+c.status)
		out, err := cmd.CombinedOutput()
		if (err == nil) != c.passes || strings.Contains(string(out), "FAIL") == c.passes {
			t.Errorf("%s: got %v with %q, want it to pass: %v", name, err, out, c.passes)
		}
	}
}
