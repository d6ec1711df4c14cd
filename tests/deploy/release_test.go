//go:build linux

package deploy

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
)

// What goreleaser builds of a tag says so: the tag, without "+dirty" for files that goreleaser itself has made.
func TestReleaseBuildReportsItsTag(t *testing.T) {
	long.Costly(t)
	if _, err := exec.LookPath("goreleaser"); err != nil {
		t.Skip("needs goreleaser, which takes long to build: docs/internals/releasing.md says how")
	}
	dir := t.TempDir()
	out, err := exec.Command("sh", "-ec", `git clone --quiet ../.. "$0"
		cp ../../.goreleaser.yaml ../../.gitignore "$0"
		cd "$0"
		git add --all
		git -c user.name=test -c user.email=test@example.com commit --quiet --allow-empty --message test
		git tag v0.9.0
		goreleaser check
		goreleaser build --single-target --id collector`, dir).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	programs, _ := filepath.Glob(filepath.Join(dir, "dist", "*", "logbraid-collector"))
	if len(programs) != 1 {
		t.Fatalf("built %q\n%s", programs, out)
	}
	if version := run(t, programs[0], "--version"); !strings.HasPrefix(version, "logbraid collector v0.9.0 ") {
		t.Error(version)
	}
}
