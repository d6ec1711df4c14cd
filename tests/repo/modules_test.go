//go:build unix

package repo

import (
	"encoding/json"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// unstableModules lists the v0 modules of go.mod that no public package links on Unix, each with what needs it. A program that
// imports logbraid gets at least our version of each, and a v0 module may break its callers in any release. Before you add
// one, read docs/internals/architecture.md#smaller-decisions.
var unstableModules = map[string]string{
	"github.com/clipperhouse/displaywidth": "tcell",
	"github.com/google/go-tpm":             "nats-server, on Windows",
	"github.com/munnerz/goautoneg":         "Prometheus's client",
	"github.com/pandatix/go-abnf":          "Prometheus's client",
	"github.com/pkg/errors":                "tests of its stack traces",
	"github.com/prometheus/client_model":   "Prometheus's client",
	"github.com/prometheus/common":         "/metrics",
	"github.com/prometheus/procfs":         "Prometheus's client",
	"github.com/rivo/uniseg":               "the widths of table cells",
	"golang.org/x/sync":                    "an example",
}

func TestUnstableModulesThatOnlyCommandsNeedAreListed(t *testing.T) {
	var file struct {
		Require []struct{ Path, Version string }
	}
	out, err := exec.Command("go", "mod", "edit", "-json", "../../go.mod").Output()
	testutil.Must(t, err)
	testutil.Must(t, json.Unmarshal(out, &file))

	var linked []string
	for name, p := range packages() {
		if strings.HasPrefix(name, ours+"pkg/") {
			linked = append(linked, p.Deps...)
		}
	}
	stale := maps.Clone(unstableModules)
	for _, module := range file.Require {
		isLinked := slices.ContainsFunc(linked, func(pkg string) bool { return strings.HasPrefix(pkg+"/", module.Path+"/") })
		if isLinked || !strings.HasPrefix(module.Version, "v0.") {
			continue
		}
		if unstableModules[module.Path] == "" {
			t.Errorf("go.mod forces %s %s on every program, though no public package links it: avoid it, or list it", module.Path, module.Version)
		}
		delete(stale, module.Path)
	}
	for path := range stale {
		t.Errorf("%s is listed, but is stable, linked by a public package, or not in go.mod", path)
	}
}
