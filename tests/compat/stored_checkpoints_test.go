//go:build unix

package compat

import (
	"fmt"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

// The two versions take turns with one checkpoint on the server. Each resumes at the record on which the other left its loop.
func TestStoredStreamCheckpoints(t *testing.T) {
	eachRelease(t, "0.8.0", func(t *testing.T, old tree) {
		now := current(t)
		pagers := buildWithEach(t, "testdata/streampager/pager.go", old, now)
		dir := t.TempDir()
		server := harness.StartServer(t, harness.ServerSpec{Store: t.TempDir()})
		env := []string{"LOGBRAID_NATS_URL=" + server.URL, "LOGBRAID_DELIVERY=stream", "LOGBRAID_STREAM_KEEP=1h", "LOGBRAID_CLOSE_TIMEOUT=1m"}
		old.start(t, dir, "collector --handler json://logs/app.jsonl", env...)
		harness.Until(t, "the collector", func() bool { return old.run(t, dir, "logbraid stats", env...).code == 0 })
		for n := 1; n <= 7; n++ { // a run for each record, so that each has its own message
			if r := old.run(t, dir, fmt.Sprint("logbraid exec -- echo ", n), env...); r.code != 0 {
				t.Fatalf("the worker ended with %+v, want exit code 0", r)
			}
		}
		for _, kind := range []string{"durable", "manual", "group"} {
			for turn, v := range []tree{old, now, old} {
				first := 2*turn + 1
				r := pagers.run(t, dir, fmt.Sprint(v.name, " ", kind, " ", first+2), env...)
				if want := fmt.Sprintf("%d\n%d\n%d\n", first, first+1, first+2); r.code != 0 || r.stdout != want {
					t.Errorf("%s, turn %d with %s: got %+v, want %q", kind, turn+1, v.name, r, want)
				}
			}
		}
	})
}
