//go:build integration && unix

package programs

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/store/task"
)

// Each message of context.py is the JSON of the fields that its record must have.
func TestPythonContextAddsFields(t *testing.T) {
	j := newScript(t)
	j.program(j.python("sys"), j.source("testdata/python/context.py")).WaitOK()
	log := j.log()
	j.equal("records", len(log), 25)
	for _, r := range log {
		var got, want map[string]any
		_ = json.Unmarshal(r.line, &got)
		if err := json.Unmarshal([]byte(strings.TrimPrefix(got["msg"].(string), "want ")), &want); err != nil {
			t.Fatalf("%s: %v", r.line, err)
		}
		for _, key := range []string{"study", "trial", "token"} {
			if got[key] != want[key] {
				t.Errorf("%s is %v: %s", key, got[key], r.line)
			}
		}
	}
}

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
