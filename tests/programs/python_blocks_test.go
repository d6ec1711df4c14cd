//go:build unix

package programs

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/task"
)

func TestListedPythonTasksAreExactlyThoseOpen(t *testing.T) {
	j, seed := newJob(t), fmt.Sprint(time.Now().UnixNano())
	p := j.program(j.logbraid("run", "--", j.python("sys"), j.source("testdata/python/random_blocks.py"), seed)...)
	path := p.WaitLine("file")
	for want := p.WaitLine("open"); want != "end"; want = p.WaitLine("open") {
		var listed []string
		for _, open := range task.Read(path).Innermost() {
			listed = append(listed, string(open.Fields))
		}
		j.equal("with seed "+seed, "["+strings.Join(listed, ",")+"]", want)
		p.Send("")
	}
	p.WaitOK()
}
