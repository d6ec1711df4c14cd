//go:build unix

package repo

import (
	"strings"
	"testing"
)

// A package without the common start would inherit settings and ignored signals from whatever runs its tests.
func TestEveryTestPackageStartsHermetically(t *testing.T) {
	const format = `{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}},{{join .TestImports ","}},{{join .XTestImports ","}},{{end}}`
	packages := goList(t, "-f", format, "./...")
	for _, line := range packages {
		if !strings.Contains(line, "/tests/lib/hermetic,") && !strings.Contains(line, "/tests/lib/harness,") {
			name, _, _ := strings.Cut(line, ",")
			t.Errorf("%s needs a TestMain that calls hermetic.Run or harness.Main", name)
		}
	}
	if len(packages) < 50 {
		t.Errorf("found only %d packages with tests", len(packages))
	}
}
