//go:build integration && linux

package programs

import (
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
)

// The script runs two studies, and compares "logbraid table" with Optuna's own table of each.
func TestTableMatchesOptuna(t *testing.T) {
	long.Costly(t)
	j := newJob(t, "OPENBLAS_NUM_THREADS=1")
	python := j.python("optuna")
	if j.python("pandas") != python {
		t.Skip("needs pandas in " + python)
	}
	logbraid, script := harness.Program(t, "logbraid"), j.source("testdata/python/optuna_table.py")
	j.env = append(j.env, "PYTHONPATH="+j.source("../../python"))
	for _, seed := range []string{"1", "2"} {
		j.program(logbraid, "run", "--", python, script, "search", seed).WaitOK()
	}
	j.program(python, script, "compare", logbraid).WaitOK()
}
