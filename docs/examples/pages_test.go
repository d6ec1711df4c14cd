//go:build unix

package examples

import (
	"strings"
	"testing"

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
