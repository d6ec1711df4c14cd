//go:build unix

package compat

import (
	"os/exec"
	"path/filepath"
	"testing"
)

// apiBreaks returns what apidiff finds incompatible in pkg/, without the types of a changed name.
func apiBreaks(t *testing.T, old, now tree) []string {
	if _, err := exec.LookPath("apidiff"); err != nil {
		t.Skip("needs golang.org/x/exp/cmd/apidiff, which .ci/run installs")
	}
	dir := t.TempDir()
	for _, v := range []tree{old, now} {
		shell(t, v.src, `apidiff -m -w "$1" github.com/logbraid/logbraid`, filepath.Join(dir, v.name))
	}
	return matches(`(?m)^- (?:\./|package \S+/)(pkg/.*?)(?: from .*)?$`, shell(t, dir, `apidiff -m -incompatible "$1" "$2"`, old.name, now.name))
}

func TestGoAPI(t *testing.T) {
	eachRelease(t, func(t *testing.T, old tree) { report(t, old, apiBreaks(t, old, current(t))) })
}
