//go:build unix

package commands

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/tests/lib/harness"
)

func TestJobsTable(t *testing.T) {
	t.Parallel()
	dir, log := t.TempDir(), ""
	for i, job := range []struct{ app, end string }{
		{"backup", `"exit_status":0`}, {"sync", `"exit_status":4`}, {"backup", ""}, {"sync", `"signal":"SIGKILL"`}, {"etl", `"error":"not found"`},
	} {
		id, at := strings.Repeat(string(rune('A'+i)), wire.RunLen), time.Date(2020, 3, 10+i, 3, 0, 0, 0, time.UTC)
		const own = `{"time":%q,"level":"info","logger":"logbraid","msg":%q,%s,"app":"logbraid","worker":"collector","run":%q,"seq":%d}` + "\n"
		log += fmt.Sprintf(own, at.Format(jsonline.TimeLayout), wire.MsgCollectorStarted, fmt.Sprintf(`"command":"./%s.sh","of_app":%[1]q`, job.app), id, 1)
		if job.end != "" {
			log += fmt.Sprintf(own, at.Add(5*time.Second).Format(jsonline.TimeLayout), wire.MsgJobEnded, `"duration_ms":5030,`+job.end, id, 2)
		}
	}
	if err := os.WriteFile(dir+"/app.jsonl", []byte(log), 0o600); err != nil {
		t.Fatal(err)
	}
	for args, want := range map[string]string{
		"jobs": `^number id started status duration errors app command\n1 A+ 2020-03-10 03:00Z ok 5s 0 backup ./backup.sh\n2 .* failed \(4\) .*\n` +
			`3 .* died >0s .*\n4 .* killed \(SIGKILL\) .*\n5 .* failed 5s .*$`,
		"jobs --failed --app b*":                  `command\n3 .*$`,
		"jobs --failed --tail 1":                  `command\n5 .*$`,
		"jobs --since 2020-03-12T12:00Z --app b*": `command\n3 .*$`, // it may have run until the next start
		"jobs --since 2020-03-13T12:00Z":          `command\n5 .*$`,
		"jobs --csv --app sync": `^number,id,started,duration,records,warnings,errors,workers,apps,dir,status,.*\n` +
			`2,B+,2020-03-11T03:00:00Z,5s,1,0,0,0,sync,.,failed,4,,,5030,./sync.sh,,\n`,
		"jobs --json --app none": `^\[\]$`,
		"errors":                 `^job E+ \(./etl.sh, started 2020-03-14 03:00Z\) failed: not found\n.* was killed by SIGKILL\n.* died.*\n.* failed with exit status 4$`,
		"errors --job 1":         `^no`,
		"errors --job 3":         `^job C+ .* died.*$`,
		"errors --json":          `^\[\]$`,
	} {
		code, stdout, stderr := runProgram(t, dir, nil, strings.Fields(args+" --dir .")...)
		if got := regexp.MustCompile(`(?m)^ +|( ) +`).ReplaceAllString(strings.TrimSpace(stdout), "$1"); code != 0 || !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%s: exit code %d, want %s in\n%s\n%s", args, code, want, got, stderr)
		}
	}
	for args, want := range map[string]string{
		"jobs --tail -1": "must not be negative", "logs -f --until-end": "needs --job", "logs --until-end --job 1 --sort n": "cannot be combined",
	} {
		if code, _, stderr := runProgram(t, dir, nil, strings.Fields(args+" --dir .")...); code != 2 || !strings.Contains(stderr, want) {
			t.Errorf("%s: exit code %d, %s", args, code, stderr)
		}
	}
}

// A killed master leaves no end record, but its job is still reported as died.
func TestKilledMasterIsNotNothing(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	m := harness.StartMaster(t, harness.MasterSpec{Dir: dir + "/logs"})
	status := func() string {
		var jobs []struct{ Status string }
		_, stdout, _ := runProgram(t, dir, nil, "jobs", "--json")
		_ = json.Unmarshal([]byte(stdout), &jobs)
		return fmt.Sprint(jobs)
	}
	if got := status(); got != "[{running}]" {
		t.Error(got)
	}
	m.Kill()
	if got := status(); got != "[{died}]" {
		t.Error(got)
	}
	if code, stdout, stderr := runProgram(t, dir, nil, "errors"); code != 0 || !regexp.MustCompile(`^job \w+ .* died`).MatchString(stdout) {
		t.Errorf("exit code %d\n%s%s", code, stdout, stderr)
	}
	if code, stdout, stderr := runProgram(t, dir, nil, "logs", "--job", "last", "-f", "--until-end"); code != 0 || !strings.Contains(stdout, wire.MsgCollectorStarted) {
		t.Errorf("exit code %d\n%s%s", code, stdout, stderr)
	}
}
