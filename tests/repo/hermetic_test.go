//go:build unix

package repo

import (
	"slices"
	"testing"
)

// Without the common start, tests inherit settings and ignored signals from their shell, and guard hides panics from them.
func TestPackagesUseHermeticTestMainWhereNeeded(t *testing.T) {
	for name, p := range packages() {
		imports := slices.Concat(p.Imports, p.TestImports, p.XTestImports)
		linked := append([]string{name}, imports...)
		for _, imported := range imports {
			linked = append(linked, packages()[imported].Deps...)
		}
		needed := containsAny(imports, "os/exec", ours+"internal/base/guard") ||
			containsAny(linked, ours+"internal/config/settings", ours+"internal/codec/parse")
		hasTests := len(p.TestImports)+len(p.XTestImports) > 0
		if hasTests && needed && !containsAny(append(imports, name), ours+"tests/lib/hermetic", ours+"tests/lib/harness") {
			t.Errorf("%s needs a TestMain that calls hermetic.Run or harness.Main", name)
		}
	}
	if len(packages()) < 50 {
		t.Errorf("found only %d packages", len(packages()))
	}
}

func containsAny(list []string, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return slices.Contains(list, name) })
}
