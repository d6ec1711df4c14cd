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
			"then update that file and docs/internals/releasing.md:\n%s", got)
	}
}

func TestVersion1OTLPTokenFileIsRead(t *testing.T) {
	dir := t.TempDir()
	shell(t, dir, `mkdir -p logs/.logbraid; echo '{"version":1,"token":"KEPT","address":"127.0.0.1:4318"}' >logs/.logbraid/input.json`)
	if r := current(t).run(t, dir, "logbraid otlp-env --token"); r.code != 0 || r.stdout != "KEPT\n" {
		t.Errorf("%+v", r)
	}
}

// The changelog has one section, for the release after those of releases.txt. Its number is the wheel's.
func TestVersionNumbersAgree(t *testing.T) {
	numbers, _ := releases(t)
	wheel := strings.TrimSpace(shell(t, "../..", `sed -nE 's/^version = "(.*)"$/\1/p' python/pyproject.toml`))
	if slices.Contains(numbers, wheel) {
		t.Errorf("python/pyproject.toml has the version %s, which releases.txt lists as released", wheel)
	}
	if got := strings.Fields(shell(t, "../..", `sed -n 's/^## //p' CHANGELOG.md`)); !slices.Equal(got, []string{wheel}) {
		t.Errorf("CHANGELOG.md has the sections %q, want only %s", got, wheel)
	}
}
