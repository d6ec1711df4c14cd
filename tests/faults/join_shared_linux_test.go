package faults

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// Two jobs share a directory, and the first ends while the second's task runs. A task with a name of its own uses a join token,
// as one on another machine does.
func TestSecondJobKeepsItsJoinedWorkers(t *testing.T) {
	t.Parallel()
	const export = `export LOGBRAID_JOIN=$("$0" join-token); `
	for _, tt := range []struct {
		name, app, prepare string
		anyPort, costly    bool
	}{
		{name: "token in the directory", app: "beta"},
		{name: "exported token", app: "beta", prepare: export, costly: true},
		{name: "same app", app: "alpha", costly: true},
		{name: "same app, exported token", app: "alpha", prepare: export, costly: true},
		{name: "any port, exported token", app: "beta", prepare: export, anyPort: true, costly: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if tt.costly {
				long.Costly(t)
			}
			t.Parallel()
			u := newJoinUser(t)
			first, _ := u.startJob("logs", "alpha", freeAddress(t))
			address := freeAddress(t)
			if tt.anyPort {
				address = "127.0.0.1:0"
			}
			second := u.start(nil, "run", "--app", tt.app, "--listen", address, "--", "sh", "-ec",
				tt.prepare+`LOGBRAID_WORKER=task1 "$0" exec -- cat`, harness.Program(t, "logbraid"))
			log := filepath.Join(u.dir, "logs")
			send := func(from, to int) {
				for i := from; i <= to; i++ {
					second.Send(fmt.Sprint("step ", i))
				}
				harness.Until(t, "the task's records", func() bool { return timesLogged(t, log, fmt.Sprint("step ", to)) > 0 })
			}
			send(1, 50)
			endJob(first)
			send(51, 100)
			endJob(second)

			text := testutil.ReadFile(t, filepath.Join(log, "app.jsonl"))
			steps := regexp.MustCompile(`"msg":"step (\d+)".*"app":"(\w+)"`).FindAllStringSubmatch(text, -1)
			for i, step := range steps {
				if step[1] != fmt.Sprint(i+1) || step[2] != tt.app {
					t.Fatalf("got %s, want step %d of %s", step[0], i+1, tt.app)
				}
			}
			if len(steps) != 100 {
				t.Errorf("got %d records, want 100", len(steps))
			}
			u.run(nil, "verify", "logs")

			if token := u.run(nil, "join-token", "--app", "alpha").Stdout(); !strings.Contains(token, "/alpha/") {
				t.Errorf("got the token %q, want one for alpha", token)
			}
			if code := u.start(nil, "join-token", "--app", "typo").Wait(); code != 1 {
				t.Errorf("the token of an unknown app: got exit code %d, want 1", code)
			}
		})
	}
}
