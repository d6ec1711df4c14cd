//go:build unix

package compat

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
)

func TestDeprecatedCommandsWork(t *testing.T) {
	t.Parallel()
	now, dir := current(t), t.TempDir()
	server := "LOGBRAID_NATS_URL=" + harness.StartServer(t, harness.ServerSpec{}).URL
	address := fmt.Sprintf("127.0.0.1:%d", freeport.Get(t))
	collector := now.start(t, dir, "collector --handler json://logs/app.jsonl?fsync=always", server, "LOGBRAID_METRICS="+address)
	harness.Until(t, "/healthz", func() bool {
		response, err := http.Get("http://" + address + "/healthz")
		return collector.Exited() || err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
	})
	if r := now.run(t, t.TempDir(), "collector healthcheck --metrics "+address); r.code != 0 || !strings.Contains(collector.Stderr(), "fsync") {
		t.Fatalf("healthcheck: %+v\ncollector: %s", r, collector.Stderr())
	}
	shell(t, dir, `echo '{"level":"info","msg":"low","n":1}
{"level":"error","msg":"other","n":2}
{"level":"error","msg":"wanted","n":1}' >lines`)
	tails := []*harness.Process{now.start(t, t.TempDir(), "collector tail --field n=1", server), now.start(t, dir, "collector tail --dir logs --field n=1")}
	for _, tail := range tails {
		harness.Until(t, "a record from tail", func() bool {
			if r := now.run(t, dir, "collector exec --levels warn --delivery direct --buffer-dir buffer -- cat lines", server); r.code != 0 || !strings.Contains(r.stderr, "--delivery") {
				t.Fatalf("exec: %+v", r)
			}
			return tail.Exited() || strings.Contains(tail.Stdout(), "wanted")
		})
		if out := tail.Stdout(); tail.Exited() || strings.Contains(out, "low") || strings.Contains(out, "other") {
			t.Errorf("tail: %s", tail.Output())
		}
	}
	if r := now.run(t, dir, "collector version --json"); !json.Valid([]byte(r.stdout)) || !strings.Contains(r.stdout, `"nats"`) {
		t.Errorf("version: %+v", r)
	}
	for _, line := range []string{"collector --help", "collector run --help", "collector exec --help", "embedded --help"} {
		if shown := matches(`(?m)(^  tail|--metrics|--levels|--input)\b`, now.run(t, dir, line).stdout); len(shown) > 0 {
			t.Errorf("%s shows %q", line, shown)
		}
	}
}

func TestDeprecatedSeedVariableStillWorks(t *testing.T) {
	t.Parallel()
	best := func(flags string, env ...string) string {
		r := current(t).run(t, t.TempDir(), "embedded --trials 2 "+flags, env...)
		if r.code != 0 {
			t.Fatalf("%+v", r)
		}
		return strings.Join(matches(`(best .*)`, r.stdout), "")
	}
	if flag, variable, other := best("--seed 7"), best("--input .", "LOGBRAID_SEED=7"), best("--seed 8", "LOGBRAID_SEED=7"); flag != variable || flag == other {
		t.Errorf("--seed 7: %q, LOGBRAID_SEED=7: %q, --seed 8: %q", flag, variable, other)
	}
}
