//go:build integration && unix

package programs

import (
	"fmt"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The example's crash is logged once, with its line and its trial.
func TestPoolExample(t *testing.T) {
	j := newScript(t)
	example := testutil.ReadFile(t, j.source("../../docs/examples/python/pool.py"))
	line := 1 + strings.Count(example[:strings.Index(example, "ctypes.memset")], "\n")
	want := fmt.Sprintf("FATAL logbraid child process killed: SIGSEGV at pool.py:%d with trial=17 depth=60", line)

	j.write("pool.py", example)
	j.equal("exit code", j.program(j.python("sys"), "pool.py").Wait(), 1)
	p := j.program(harness.Program(t, "logbraid"), "errors")
	p.WaitOK()
	j.equal(p.Stdout(), strings.Contains(p.Stdout(), want+"\n"), true)
	j.equal(p.Stdout(), strings.HasSuffix(p.Stdout(), "failed with exit status 1"), true)
	j.equal("deaths", len(j.log().with("child process")), 1)
}
