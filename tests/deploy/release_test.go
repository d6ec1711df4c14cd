//go:build integration && linux

package deploy

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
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

// The Dockerfile's build step runs with a "go" that links the collector with the first call's flags, and asks it for its version.
func TestImagesReportTheirVersion(t *testing.T) {
	step := regexp.MustCompile(`(?ms)^RUN (.*?)\n\n`).FindStringSubmatch(testutil.ReadFile(t, "../../Dockerfile"))[1]
	const goStub = `go() { for flag; do case $flag in -ldflags=*) exec go run -buildvcs=false "$flag" ./cmd/collector --version; esac; done; exit 1; }`
	got, err := exec.Command("sh", "-c", "cd ../..\n"+goStub+"\n"+step).CombinedOutput()
	module := testutil.ReadFile(t, "../../python/logbraid/__init__.py")
	want := "v" + regexp.MustCompile(`__version__ = "(.*)"`).FindStringSubmatch(module)[1]
	if err != nil || !strings.Contains(string(got), " "+want+" ") {
		t.Errorf("got %q and %v, want the version %s", got, err, want)
	}
}
