//go:build unix

package examples

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/harness"
	"github.com/logbraid/logbraid/tests/long"
)

func TestEmbeddingRuns(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	shell(t, ".", nil, "go build -o '"+dir+"' ./embedding ./worker")
	out := shell(t, dir, nil, "./embedding; cat logs/app.log")
	for _, want := range []string{"w1 needs attention: worker failed", "loading", "exit_status=7", "trial=17", "[master] trial skipped", "[w2] table loaded"} {
		if !strings.Contains(out, want) {
			t.Errorf("%q is missing:\n%s", want, out)
		}
	}
}

// The tutorial's last two steps, as they stand there, but waiting for the workers instead of sleeping.
func TestTutorialRuns(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	shell(t, ".", nil, "go build -o '"+dir+"/jobs' ./tutorial")
	page, err := os.ReadFile("../start/first-steps.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	kill := strings.Replace(blocks[len(blocks)-2][1], "sleep 4", `for w in 1 2 3; do until grep -qs "w$w] row" logs/app.log && [ $(wc -l <pids) = 3 ]; do sleep 0.05; done; done`, 1)
	path := "PATH=" + filepath.Dir(harness.Program(t, "collector")) + ":" + os.Getenv("PATH")
	out := shell(t, dir, []string{path}, kill+"wait\n"+blocks[len(blocks)-1][1])
	t.Log(out)
	if !strings.Contains(out, "[w3] worker ") {
		t.Error("the death of w3 is not reported")
	}
}
