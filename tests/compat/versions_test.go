//go:build unix

package compat

import (
	"slices"
	"strings"
	"testing"
)

// A directory of a release does not hold every kind of state, so each format's version is pinned as well.
func TestFormatVersions(t *testing.T) {
	got := shell(t, "../..", `grep -rEo --include='*.go' --exclude='*_test.go' '^(const |	)[A-Za-z]*[vV]ersion[A-Za-z]* += [0-9]+' internal pkg |
		sed -E 's/:(const |	)/ /; s/ += / /' | LC_ALL=C sort`)
	if want := strings.Join(readList("testdata/versions.txt"), "\n") + "\n"; got != want {
		t.Errorf("format versions differ from testdata/versions.txt. Test that the former version still opens, "+
			"then update that file and docs/reference/upgrading.md:\n%s", got)
	}
}

func TestVersion1OTLPTokenFileIsRead(t *testing.T) {
	dir := t.TempDir()
	shell(t, dir, `mkdir -p logs/.logbraid; echo '{"version":1,"token":"KEPT","address":"127.0.0.1:4318"}' >logs/.logbraid/input.json`)
	if r := current(t).run(t, dir, "logbraid otlp-env --token"); r.code != 0 || r.stdout != "KEPT\n" {
		t.Errorf("%+v", r)
	}
}

// releases.txt has the numbers. The changelog begins with the next one, which is the wheel's.
func TestVersionNumbersAgree(t *testing.T) {
	numbers, _ := releases(t)
	table := shell(t, "../..", "sed -nE 's/^\\| ([0-9.]+) \\| `([0-9a-f]+)` \\|$/\\1 \\2/p' docs/reference/upgrading.md")
	if want := strings.Join(readList("releases.txt"), "\n") + "\n"; table != want {
		t.Errorf("docs/reference/upgrading.md has the releases\n%sand releases.txt has\n%s", table, want)
	}
	sections := strings.Fields(shell(t, "../..", `sed -n 's/^## //p' CHANGELOG.md`))
	wheel := strings.TrimSpace(shell(t, "../..", `sed -nE 's/^version = "(.*)"$/\1/p' python/pyproject.toml`))
	want := append(numbers, wheel)
	slices.Reverse(want)
	// The changelog has no sections for the first two releases.
	if want = want[:len(want)-2]; !slices.Equal(sections, want) {
		t.Errorf("CHANGELOG.md has the sections %q; by python/pyproject.toml and releases.txt they are %q", sections, want)
	}
}
