//go:build unix

package programs

import (
	"path/filepath"
	"testing"
)

// TestPythonUnitTests runs python/tests.
func TestPythonUnitTests(t *testing.T) {
	j := newScript(t)
	files, _ := filepath.Glob("../../python/*/*.py")
	for _, file := range files {
		j.source(file) // so that a change invalidates go test's cached result
	}
	j.env = append(j.env, "PYTEST_DISABLE_PLUGIN_AUTOLOAD=1", "PYTEST_ADDOPTS=")
	p := j.program(j.python("pytest"), "-m", "pytest", "-q", "-p", "no:cacheprovider", j.source("../../python/tests"))
	<-p.Done() // on a busy machine a whole suite outlasts the timeout of WaitOK
	p.WaitOK()
}
