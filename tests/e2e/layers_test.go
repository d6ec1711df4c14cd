//go:build unix

package e2e

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The folders of internal/ follow the way of a record. Each rule names packages, and what they must not link.
func TestLayers(t *testing.T) {
	rules := []struct{ why, packages, forbidden string }{
		{"formats do no I/O and know no other layer", `^internal/format/`, `^internal/(worker|broker|store|handler|query|admin|ui)|nats-io/nats-server`},
		{"a worker links no broker, writer or command line", `^(internal/worker/|pkg/publisher|pkg/logtest)`,
			`nats-server|spf13|prometheus|^pkg/(collector|consumer|embedded)|^internal/(ui|query|store/logdir|broker/source)`},
		{"readers never link the writer", `^(internal/store/(layout|journal|reader|verify)|internal/query/(filter|aggregate)|internal/handler/(export|otlp)|pkg/consumer)$`,
			`^(internal/store/logdir|pkg/collector)$`},
		{"the store knows no NATS", `^internal/store/(layout|journal|logdir|filesystem|verify)$`, `nats-io`},
		{"the broker layer writes no files of the log", `^internal/broker/`, `^(internal/(store/logdir|ui|query)|pkg/(collector|publisher|consumer))`},
		{"the verdict is a leaf", `^internal/admin/verdict$`, `^(internal|pkg)/`},
		{"nothing imports a command", `^(internal|pkg)/`, `^(cmd|tests)/`},
	}
	layout := regexp.MustCompile(`^(pkg/|internal/(format|worker|broker|store|handler|query|admin|ui)(/|$))`)
	applied := make([]bool, len(rules))
	for _, line := range goList(t, "-f", `{{.ImportPath}},{{join .Deps ","}}`, "./internal/...", "./pkg/...") {
		names := strings.Split(strings.ReplaceAll(line, "github.com/logbraid/logbraid/", "@"), ",")
		pkg := names[0][1:]
		if !layout.MatchString(pkg) {
			t.Errorf("%s is in none of the layers of docs/how-it-works.md", pkg)
		}
		for i, rule := range rules {
			if !regexp.MustCompile(rule.packages).MatchString(pkg) {
				continue
			}
			applied[i] = true
			forbidden := regexp.MustCompile(rule.forbidden)
			for _, dep := range names[1:] {
				// The standard library has an internal/ too.
				if dep, ours := strings.CutPrefix(dep, "@"); (ours || strings.Contains(dep, ".")) && forbidden.MatchString(dep) {
					t.Errorf("%s links %s: %s", pkg, dep, rule.why)
				}
			}
		}
	}
	if i := slices.Index(applied, false); i >= 0 {
		t.Errorf("no package falls under %q", rules[i].why)
	}
}

// Users copy the demo's search and the examples.
func TestExamplesImportPublicPackagesOnly(t *testing.T) {
	for _, name := range goList(t, "-f", `{{join .Imports " "}}`, "./cmd/embedded/search", "./docs/examples/...") {
		if strings.Contains(name, "/internal/") {
			t.Errorf("an example imports %s", name)
		}
	}
}
