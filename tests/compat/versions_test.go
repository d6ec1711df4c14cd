//go:build unix

package compat

import (
	"strings"
	"testing"
)

// A directory of a release does not hold every kind of state, so each format's version is pinned as well.
func TestFormatVersions(t *testing.T) {
	got := shell(t, "../..", `grep -rEo --include='*.go' --exclude='*_test.go' '^(const |	)[A-Za-z]*[vV]ersion[A-Za-z]* += [0-9]+' internal pkg |
		sed -E 's/:(const |	)/ /; s/ += / /' | LC_ALL=C sort`)
	if want := strings.Join(listed("testdata/versions.txt"), "\n") + "\n"; got != want {
		t.Errorf("format versions differ from testdata/versions.txt. Test that the former version still opens, "+
			"then update that file and docs/upgrading.md:\n%s", got)
	}
}
