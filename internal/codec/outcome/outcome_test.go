package outcome

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestOutcomeMessagesMatchDocumentation(t *testing.T) {
	page := testutil.ReadFile(t, "../../../docs/reference/records.md")
	var documented []string
	ending := regexp.MustCompile("`((?:worker|command|child process|task|vanished)[ '][^`]+|logbraid job (?:ended|died))`")
	for line := range strings.Lines(page) {
		if cells := strings.Split(line, "|"); len(cells) > 2 {
			for _, m := range ending.FindAllStringSubmatch(cells[1], -1) {
				documented = append(documented, m[1])
			}
		}
	}
	slices.Sort(documented)
	if known := slices.Sorted(maps.Keys(endingsByMsg)); !slices.Equal(known, documented) {
		t.Errorf("the decoder has %q\nrecords.md has %q", known, documented)
	}
}

func TestOutcomeIsParsedFromLogLine(t *testing.T) {
	for _, c := range []struct{ level, logger, app, msg, fields, want string }{
		{"error", "logbraid", "a", "worker failed", `,"pid":7,"dead_run":"D","exit_status":3`, "worker failed {D 7 false} 3"},
		{"error", "exec", "a", "command failed", `,"pid":7,"dead_run":"D","exit_code":3`, "worker failed {D 7 false} 3"},
		{"error", "logbraid", "a", "worker failed to start", `,"error":"no"`, "worker failed {R 0 false} no"},
		{"error", "exec", "a", "command failed to start", `,"error":"no"`, "worker failed {R 0 false} no"},
		{"fatal", "logbraid", "a", "worker killed", `,"signal":"SIGKILL"`, "worker killed {R 0 false} SIGKILL"},
		{"fatal", "exec", "a", "command failed", `,"signal":"SIGKILL"`, "worker killed {R 0 false} SIGKILL"},
		{"warn", "logbraid", "a", "worker ended by signal", `,"signal":"SIGTERM"`, "worker {R 0 false} SIGTERM"},
		{"warn", "exec", "a", "command failed", `,"signal":"SIGTERM"`, "worker {R 0 false} SIGTERM"},
		{"error", "logbraid", "a", "worker died", `,"pid":7,"dead_run":"D"`, "worker died {D 7 true}"},
		{"error", "logbraid", "a", "child process died", `,"pid":7,"logbraid_unreported":true`, "child died {R 7 true}"},
		{"warn", "logbraid", "a", "child process died", `,"pid":7,"logbraid_unreported":true`, "child died {R 7 false}"},
		{"warn", "logbraid", "a", "task cut short", `,"pid":7`, "task {R 7 false}"},
		{"info", "logbraid", "logbraid", "logbraid job ended", `,"exit_status":0`, "job {R 0 false} R 0"},
		{"info", "logbraid", "logbraid", "logbraid job ended", `,"exit_status":4`, "job failed {R 0 false} R 4"},
		{"info", "logbraid", "logbraid", "logbraid job ended", `,"error":"no"`, "job failed {R 0 false} R no"},
		{"info", "logbraid", "logbraid", "logbraid job ended", `,"signal":"SIGINT"`, "job killed {R 0 false} R SIGINT"},
		{"error", "logbraid", "logbraid", "logbraid job died", `,"signal":"SIGSEGV"`, "job died {R 0 false} R SIGSEGV"},
		{"warn", "logbraid", "logbraid", "worker vanished; its last records may be missing", `,"of_app":"a","of_worker":"w2","of_run":"V"`,
			"presence vanished {V 0 false} a w2"},
		{"fatal", "logbraid", "a", "panic: no", "", "crashed { 0 false}"},
		{"error", "logbraid", "a", "logbraid job died", "", "{ 0 false}"}, // printed by a command
		{"error", "app", "a", "worker failed", "", "{ 0 false}"},
	} {
		line := fmt.Sprintf(`{"time":"2026-01-02T03:04:05.000000000Z","level":%q,"logger":%q,"msg":%q%s,"app":%q,"worker":"w1","run":"R","seq":1}`,
			c.level, c.logger, c.msg, c.fields, c.app)
		e := OfLine([]byte(line))
		got := fmt.Sprintln([]string{"", "worker", "child", "job", "task", "presence"}[e.Scope], e.Failure, e.Process, e.App, e.Worker, e.Job, e.Signal, e.Error)
		if e.ExitStatus != nil {
			got += fmt.Sprint(*e.ExitStatus)
		}
		if got := strings.Join(strings.Fields(got), " "); got != c.want {
			t.Errorf("%s:\ngot %q, want %q", line, got, c.want)
		}
	}
}
