package skipinit

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/needs"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// If a relay used an uninitialized package, it would fail in ways that are hard to trace.
func TestInitAllowlistCoversRelayImports(t *testing.T) {
	needs.Program(t, "go")
	out, err := exec.Command("go", "list", "-deps", "-f", `{{.ImportPath}} {{join .Imports " "}}`, modulePrefix+"cmd/...").Output()
	testutil.Must(t, err)
	if !needed(modulePrefix + "internal/wrap/relay") {
		t.Error("the relay itself is skipped")
	}
	for line := range strings.Lines(string(out)) {
		names := strings.Fields(line)
		for _, imported := range names[1:] {
			if needed(names[0]) && !needed(imported) && imported != "C" {
				t.Errorf("%s imports %s: add that to trees", names[0], imported)
			}
		}
	}
}

func TestRelaySkipsInitOfUserPackages(t *testing.T) {
	for _, pkg := range []string{"main", "myapp/report", "go.uber.org/zap", "network/dial", "example.com/os", modulePrefix + "pkg/collector"} {
		if needed(pkg) {
			t.Errorf("%s is initialized in a relay", pkg)
		}
	}
}
