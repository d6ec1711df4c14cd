//go:build unix

package programs

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

// The README quotes the example's context and the record of its crash. Both hold without a wrapper too.
func TestPoolExample(t *testing.T) {
	j := newScript(t)
	read := func(path string) string {
		text, err := os.ReadFile(j.source(path))
		j.equal("read", err, nil)
		return string(text)
	}
	example := read("../../docs/examples/python/pool.py")
	shown := regexp.MustCompile("(?s)`(logbraid\\.context.*?)`.*?(FATAL [^\n]*)").FindStringSubmatch(read("../../README.md"))
	j.equal("the README has the context and the crash", shown != nil, true)
	j.equal("the example has the context", strings.Contains(example, shown[1]), true)
	line := 1 + strings.Count(example[:strings.Index(example, "ctypes.memset")], "\n")
	j.equal("the README", shown[2], fmt.Sprintf("FATAL logbraid child process killed: SIGSEGV at pool.py:%d with trial=17 depth=60", line))

	j.write("pool.py", example)
	j.equal("exit code", j.program(j.python("sys"), "pool.py").Wait(), 1)
	p := j.program(harness.Program(t, "logbraid"), "errors")
	p.WaitOK()
	j.equal(p.Stdout(), strings.HasSuffix(p.Stdout(), shown[2]), true)
	j.equal("deaths", len(j.log().with("child process")), 1)
}
