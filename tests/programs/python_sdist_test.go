//go:build integration && linux

package programs

import (
	"archive/zip"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
)

// pack runs the build backend as a release does, and returns the path of the file that it has made.
func (j *job) pack(args ...string) string {
	j.Helper()
	p := j.program(append([]string{j.python("sys"), j.source("../../python/build_wheel.py")}, append(args, "v1.2.3-rc.1", j.dir)...)...)
	p.WaitOK()
	return j.path(strings.TrimSpace(p.Stdout()))
}

func TestSourceDistribution(t *testing.T) {
	long.Full(t) // it compiles the project, unless the install tests of docs/examples have, also with -trimpath
	j := newJob(t, "GOFLAGS=-trimpath "+os.Getenv("GOFLAGS"))
	j.env = append(j.env, "TMPDIR="+j.dir)
	python := j.newVenv()
	j.pip(python, "install", j.pack("--sdist"))
	j.program(python, j.source("../../.ci/installed.py")).WaitOK()
	p := j.program(filepath.Join(filepath.Dir(python), "logbraid"), "--version")
	p.WaitOK()
	j.equal(p.Stdout(), strings.Contains(p.Stdout(), " v1.2.3-rc.1"), true)
}

func TestSourceDistributionWithoutGo(t *testing.T) {
	long.Full(t)
	j := newJob(t, "PATH=/nonexistent")
	python := j.newVenv()
	said := j.pip(python, "install", "-v", j.pack("--sdist"))
	j.equal(said, strings.Contains(said, "without the logbraid program: Go is not installed"), true)

	p := j.program(python, "-c", `
import importlib.metadata, logbraid
logbraid.setup_logging(dir="logs")
package = importlib.metadata.distribution("logbraid")
print(package.version, package.metadata["Metadata-Version"], package.read_text("LICENSE").split()[0])`)
	p.WaitOK()
	j.equal("version, metadata and licence", p.Stdout(), "1.2.3rc1 2.2 Apache")
	j.equal(p.Stderr(), strings.Contains(p.Stderr(), "the logbraid program is not in PATH"), true)
}

func TestWheelForWindows(t *testing.T) {
	j := newJob(t)
	j.write("program", "MZ")
	path := j.pack("program", "windows", "amd64")
	j.equal("name", path, j.path("logbraid-1.2.3rc1-py3-none-win_amd64.whl"))
	wheel, err := zip.OpenReader(path)
	j.equal("open", err, nil)
	defer wheel.Close()
	program, _ := fs.ReadFile(wheel, "logbraid-1.2.3rc1.data/scripts/logbraid.exe")
	j.equal("program", string(program), "MZ")
	metadata, _ := fs.ReadFile(wheel, "logbraid-1.2.3rc1.dist-info/METADATA")
	j.equal("project URL", strings.Contains(string(metadata), "\nProject-URL: Source, https://github.com/logbraid/logbraid\n"), true)
}
