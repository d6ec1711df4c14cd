//go:build unix

package commands

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/admin/groups"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// jobWithErrors runs a job that logs one info record and some errors. options is appended to the URL of its JSON handler.
func jobWithErrors(t *testing.T, dir, options string, errs ...string) {
	t.Helper()
	m, err := embedded.Start(t.Context(), embedded.Config{Dir: dir, App: "etl", Handlers: []string{"json://" + dir + "/app.jsonl" + options}})
	testutil.Must(t, err)
	p, err := m.Publisher("w1")
	testutil.Must(t, err)
	p.Logger("trades").Info("begin")
	for _, msg := range errs {
		p.Logger("orders").Error(msg)
	}
	testutil.Must(t, m.Close(t.Context()))
}

func TestErrorsCommandAcrossJobsAndDirectories(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	jobWithErrors(t, dir+"/logs", "", "timeout after 5 ms", "only once")
	jobWithErrors(t, dir+"/logs", "", "timeout after 2 s")
	jobWithErrors(t, dir+"/logs", "", "timeout after 7 ms", "disk full")
	jobWithErrors(t, dir+"/other", "", "disk full")
	jobWithErrors(t, dir+"/clean", "")
	jobWithErrors(t, dir+"/filtered", "?logger=trades", "hidden")
	jobWithErrors(t, dir+"/emptied", "", "hidden")
	testutil.Must(t, os.Truncate(dir+"/emptied/app.jsonl", 0))
	const rewritten = `{"time":"2026-03-10T10:00:00Z","level":"error","msg":"m","run":"R","seq":%s}` + "\n"
	testutil.Must(t, os.WriteFile(dir+"/floats.jsonl", fmt.Appendf(nil, rewritten+rewritten, "1", "2.0"), 0o600))
	for args, want := range map[string]string{ // stdout, then stderr
		"--new":                            `^count.*\n1 .*Z .*disk full$`,
		"--new --job previous":             `^nothing new`,
		"--new --dir other":                `disk full\n.*no earlier job`,
		"--most --dir logs --dir other":    `^count.*\n3 .*timeout after #\n +2 x timeout after # ms\n +1 x timeout after 2 s\n2 .*disk full\n1 .*only once$`,
		"--dir floats.jsonl":               `^count.*\n1 .*\n.*invalid records are left out.*seq`,
		"--dir clean":                      `^no warnings or errors; the exit status of 1 job is not in the log$`,
		"--level fatal":                    `^no warnings or errors match the filters$`,
		"--logger trades,!x --worker w*":   `^no warnings or errors match the filters$`,
		"--dir filtered":                   `^none among the records read.*\n.*logger=trades`,
		"--dir clean --dir emptied --json": `^\[\]\n.*records are missing.*$`,
	} {
		code, stdout, stderr := runProgram(t, dir, []string{"TZ=Asia/Tokyo"}, strings.Fields("errors "+args)...)
		wantCode := 0
		if strings.Contains(args, "floats") || strings.Contains(args, "emptied") {
			wantCode = 3
		}
		if code != wantCode || !regexp.MustCompile(want).MatchString(strings.TrimSpace(stdout+"\n"+stderr)) {
			t.Errorf("errors %s: exit code %d, want %s in\n%s%s", args, code, want, stdout, stderr)
		}
	}
	if code, _, stderr := runProgram(t, dir, nil, "errors", "--dir", "clean", "--job", "previous"); code == 0 || !strings.Contains(stderr, "no earlier job") {
		t.Errorf("--job previous with one job: exit code %d, %s", code, stderr)
	}
	for _, command := range []string{"logs", "query count", "fields", "errors"} {
		for args, want := range map[string]string{
			"--logger trade": `no record has the logger "trade"; did you mean "trades"?`,
			"--worker w9":    `no record has the worker "w9"; did you mean "w1"?`,
			"--app elephant": `no record has the app "elephant"; "collector query count --by app"`,
			"--dir emptied":  "run: collector verify emptied",
		} {
			if _, stdout, stderr := runProgram(t, dir, nil, strings.Fields(command+" "+args)...); !strings.Contains(stderr, want) || strings.Contains(stdout, "nothing went wrong") {
				t.Errorf("%s %s: want %s in\n%s%s", command, args, want, stdout, stderr)
			}
		}
	}
}

func TestNewErrorGroupIsListedAndSelectable(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	jobWithErrors(t, dir+"/logs", "", "child 1 ended: exit status 1", "row 1 is bad")
	jobWithErrors(t, dir+"/logs", "", "child 2 ended: exit status 1", "child 3 ended: exit status 137", "child 4 ended: exit status 1", "row 2 is bad")
	_, stdout, stderr := runProgram(t, dir, nil, "errors", "--new")
	m := regexp.MustCompile(`^count.*\n3 .* (\w{6})  ERROR orders child 3 ended: exit status 137 .*\n +1 x NEW child 3 ended: exit status 137\n +2 x child # ended: exit status 1$`).FindStringSubmatch(stdout)
	if m == nil {
		t.Fatal(stdout, stderr)
	}
	for args, want := range map[string]string{"": "1234", "--job last": "234", "--tail 2": "34", "--grep status.137": "3"} {
		_, stdout, stderr := runProgram(t, dir, nil, strings.Fields("logs --group "+m[1]+" "+args)...)
		if got := regexp.MustCompile(`.* child (\d).*\n?`).ReplaceAllString(stdout, "$1"); got != want {
			t.Errorf("%s: %s%s", args, stdout, stderr)
		}
	}
	if code, _, stderr := runProgram(t, dir, nil, "logs", "--group", "nosuch"); code != 1 || !strings.Contains(stderr, "no group nosuch") {
		t.Errorf("exit code %d, %s", code, stderr)
	}
}

func TestErrorsCommandShowsLastRecordsOfKilledWorker(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	m := harness.StartMaster(t, harness.MasterSpec{Dir: dir + "/logs"})
	w := harness.StartWorker(t, "w1", harness.WorkerSpec{Serve: true}, m.WorkerEnv("w1"))
	w.Log(30)
	w.Kill()
	var list []groups.Group
	harness.Until(t, "the death", func() bool {
		_, stdout, _ := runProgram(t, dir, nil, "errors", "--json", "--grep", "worker died")
		return json.Unmarshal([]byte(stdout), &list) == nil && len(list) == 1
	})
	_, stdout, stderr := runProgram(t, dir, nil, "errors", list[0].ID, "--json")
	if !regexp.MustCompile(`^(.*\n){9}.*"seq":30}\n.*worker died.*$`).MatchString(stdout) {
		t.Error(stdout, stderr)
	}
}
