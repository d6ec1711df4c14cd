//go:build integration && unix

package programs

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/long"
)

// TestPythonUnitTests runs python/tests, and reports their skips as its own.
func TestPythonUnitTests(t *testing.T) {
	long.Costly(t)
	j := newScript(t)
	files, _ := filepath.Glob("../../python/*/*.py")
	nested, _ := filepath.Glob("../../python/*/*/*.py")
	for _, file := range append(files, nested...) {
		j.source(file) // so that a change invalidates go test's cached result
	}
	j.env = append(j.env, "PYTEST_DISABLE_PLUGIN_AUTOLOAD=1", "PYTEST_ADDOPTS=")
	p := j.program(j.python("pytest"), "-m", "pytest", "-qrs", "-p", "no:cacheprovider", j.source("../../python/tests"))
	<-p.Done() // on a busy machine a whole suite outlasts the timeout of WaitOK
	p.WaitOK()
	for line := range strings.Lines(p.Stdout()) {
		if reason, ok := strings.CutPrefix(line, "SKIPPED "); ok {
			t.Run("skipped", func(t *testing.T) { t.Skip(reason) })
		}
	}
}
