//go:build integration && unix

package programs

import (
	"os"
	"os/exec"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
)

// maskingRelease is 0.9.0. What its filters hide must stay hidden.
const maskingRelease = "6cf7806"

// TestPythonFilterMatrix compares the filters of handlers= with plain logging, QueueListener and a release.
// The rules are in testdata/python/filter_matrix/check.py.
func TestPythonFilterMatrix(t *testing.T) {
	t.Parallel()
	t.Run("sample", func(t *testing.T) {
		long.Costly(t)
		checkFilterMatrix(newScript(t), "mask_msg", "mask_main_only", "inject_main_only", "shorten", "ThrottleClass")
	})
	t.Run("all", func(t *testing.T) {
		if os.Getenv("TEST_PYTHON") == "" { // .ci/pythons sets it
			long.Full(t)
		}
		checkFilterMatrix(newScript(t))
	})
}

func checkFilterMatrix(j *job, filters ...string) {
	archive := exec.Command(j.tool("git"), "-C", "../..", "archive", "-o", j.path("release.tar"), maskingRelease, "python")
	if out, err := archive.CombinedOutput(); err != nil {
		j.Skipf("needs the repository's history: %v: %s", err, out)
	}
	j.program(j.tool("tar"), "xf", "release.tar").WaitOK()

	// Hundreds of children import the module, so they keep its bytecode, beside a copy.
	j.program("cp", "-R", j.source("../../python/logbraid"), ".").WaitOK()
	j.program("cp", "-R", j.source("testdata/python/filter_matrix"), ".").WaitOK()
	j.env = append(j.env, "PYTHONDONTWRITEBYTECODE=")

	p := j.program(append([]string{j.python("sys"), "filter_matrix/check.py", j.dir, j.path("python")}, filters...)...)
	<-p.Done() // the matrix outlasts the timeout of WaitOK
	j.Log(p.Output())
	p.WaitOK()
}
