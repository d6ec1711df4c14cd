//go:build unix

package commands

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/internal/format/jsonline"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/pkg/consumer"
	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/pkg/record"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func TestJobFlagSelectsWithinApp(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	must := func(err error) {
		t.Helper()
		testutil.Must(t, err)
	}
	job := func(name string, n int, apps string, started func()) { // the first app starts it; any other is one of its workers
		m, err := embedded.Start(t.Context(), embedded.Config{Dir: dir + "/" + name, App: strings.Split(apps, ",")[0]})
		must(err)
		started()
		for app := range strings.SplitSeq(apps, ",") {
			cfg, err := publisher.ConfigFromEnv(m.WorkerEnv(app))
			must(err)
			cfg.App = app
			p, err := publisher.New(cfg)
			must(err)
			slog.New(p.SlogHandler()).Error(app+" failed", "at", fmt.Sprint(name, n), "trial", 7)
			must(p.Close(t.Context()))
		}
		must(m.Close(t.Context()))
	}
	for name, jobs := range map[string]string{"logs": "backup train pool,backup train", "other": "backup backup train", "once": "pool train"} {
		for i, apps := range strings.Fields(jobs) {
			job(name, i+1, apps, func() {})
		}
	}
	const logs, note = "logbraid logs --columns at --app backup ", `job \w+ has no record of the app backup$`
	checkScripts(t, dir, []shellCase{
		{logs + `--job last`, 0, `^at\nlogs3$`},
		{logs + `--job previous`, 0, `^at\nlogs1$`},
		{logs + `--job last --until-end`, 0, `^at\nlogs3$`},
		{logs + `--job last --related trial`, 0, `^at\nlogs3\nlogs3$`},
		{logs + `--job last logs other`, 0, `^at\n(logs3\nother2|other2\nlogs3)$`},
		{logs + `--job previous once other`, 0, `^at\nother1$`},
		{`logbraid logs --job previous --app pool once`, 2, `no earlier job of the app pool`},
		{`logbraid errors --new --app backup once other`, 0, `^nothing new[^\n]*one$`},
		{logs + `--job 3`, 0, `^at\nlogs3$`},
		{`logbraid logs --job 2 --app backup`, 0, `^\S+ ` + note},
		{`logbraid query count --job 4 --app backup`, 0, note},
		{`logbraid query count --csv --by at --job last --app backup`, 0, `^at,count\nlogs3,1$`},
		{`logbraid query count --csv --by app --job 2 --app logbraid`, 0, `^app,count\nlogbraid,\d+$`},
		{`logbraid errors --job last --app backup`, 0, `backup failed$`},
		{`logbraid errors --new --app train`, 0, `^nothing new[^\n]*one$`},
		{`logbraid errors --new --app backup logs other`, 0, `^nothing new[^\n]*one$`},
		{`logbraid errors --new`, 0, `train failed.*comparing a job of train with one of pool; --app train `},
		{`logbraid errors --new --job 2 other`, 0, `^nothing new[^\n]*one$`},
	})

	server := startProgram(t, dir, nil, "serve", "logs", "--http", "0")
	harness.Until(t, "the address", func() bool { return strings.Contains(server.Stdout(), "/?token=") })
	for query, want := range map[string]string{"search?job=last": "logs3", "query?by=at&job=previous": "logs1", "query?job=2": "has no record of the app"} {
		response, err := http.Get(strings.Replace(strings.TrimSpace(server.Stdout()), "?", query+"&app=backup&", 1))
		must(err)
		body, err := io.ReadAll(response.Body)
		if errors.Join(err, response.Body.Close()) != nil || !strings.Contains(string(body), want) {
			t.Errorf("%s: %v, %s; want %s", query, err, body, want)
		}
	}

	for _, c := range []struct {
		job        string
		untilEnd   bool
		want, note string
	}{{"last", false, "logs3", ""}, {"last", true, "logs3", ""}, {"previous", false, "logs1", ""}, {"2", false, "", "has no record of the app"}} {
		var got, notes strings.Builder
		log, err := consumer.Start(t.Context(), consumer.Config{
			Dir: dir + "/logs", Job: c.job, UntilEnd: c.untilEnd, Filter: record.Filter{Apps: []string{"backup"}},
			Diagnostics: slog.New(slog.NewTextHandler(&notes, nil)),
		})
		must(err)
		for r, err := range log.Records(t.Context()) {
			must(err)
			at, _ := r.Get("at")
			got.Write(bytes.Trim(at, `"`))
		}
		must(log.Close())
		if got.String() != c.want || !strings.Contains(notes.String(), c.note) {
			t.Errorf("consumer %+v: %s\n%s", c, &got, &notes)
		}
	}

	// A follower goes on into later jobs, and keeps a running job that the app may yet join.
	follow := func(flag string) *harness.Process {
		return startProgram(t, dir, nil, "logs", "--job", "last", "--app", "backup", flag)
	}
	early := follow("-f")
	late := (*harness.Process)(nil)
	harness.Until(t, "the last backup", func() bool { return strings.Contains(early.Stdout(), "at=logs3") })
	job("logs", 5, "pool,backup", func() {
		late = follow("--until-end")
		harness.Until(t, "the note", func() bool { return strings.Contains(late.Stderr(), "has no record of the app") })
	})
	late.WaitOK()
	if strings.Contains(late.Stdout(), "at=logs3") || !strings.Contains(late.Stdout(), "at=logs5") {
		t.Errorf("until the end of the running job:\n%s", late.Stdout())
	}
	harness.Until(t, "the next backup", func() bool { return strings.Contains(early.Stdout(), "at=logs5") })
}

func TestJobsTable(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	log := ""
	for i, job := range []struct{ app, end string }{
		{"backup", `"exit_status":0`}, {"sync", `"exit_status":4`}, {"backup", ""}, {"sync", `"signal":"SIGKILL"`}, {"etl", `"error":"not found"`},
	} {
		id := strings.Repeat(string(rune('A'+i)), wire.RunIDLen)
		at := time.Date(2020, 3, 10+i, 3, 0, 0, 0, time.UTC)
		const own = `{"time":%q,"level":"info","logger":"logbraid","msg":%q,%s,"app":"logbraid","worker":"collector","run":%q,"seq":%d}` + "\n"
		log += fmt.Sprintf(own, at.Format(jsonline.TimeLayout), wire.MsgCollectorStarted, fmt.Sprintf(`"command":"./%s.sh","of_app":%[1]q`, job.app), id, 1)
		if job.end != "" {
			log += fmt.Sprintf(own, at.Add(5*time.Second).Format(jsonline.TimeLayout), wire.MsgJobEnded, `"duration_ms":5030,`+job.end, id, 2)
		}
	}
	testutil.WriteFile(t, dir+"/app.jsonl", log)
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

func TestFailedJobsPointToRemoteFailures(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	env := []string{"LOGBRAID_NATS_URL=" + harness.StartServer(t, harness.ServerSpec{}).URL, "XDG_STATE_HOME=" + t.TempDir()}
	startProgram(t, dir, env, "run", "--dir", "logs")
	for _, command := range []string{"true", "false"} {
		runProgram(t, dir, env, "exec", "--", "sh", "-c", "echo working; "+command)
		code, stdout, stderr := runProgram(t, dir, nil, "jobs", "--failed", "--json")
		noted := strings.Contains(stderr, "the failures of remote commands")
		if code != 0 || strings.TrimSpace(stdout) != "[]" || noted != (command == "false") {
			t.Errorf("after %s: exit code %d, want no job, and a note only after a failure:\n%s\n%s", command, code, stdout, stderr)
		}
	}
}

func TestFailedJobsOfALocalLogHaveNoNote(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	args := []string{harness.Program(t, "logbraid"), "run", "--dir", dir, "--", "sh", "-c", "echo ERROR retrying"}
	harness.Start(t, harness.Command{Args: args}).WaitOK()
	if code, _, stderr := runProgram(t, dir, nil, "jobs", "--failed", dir); code != 0 || stderr != "" {
		t.Errorf("got exit code %d and %q, want no note", code, stderr)
	}
	testutil.Must(t, layout.MarkSeveralHosts(dir))
	if _, _, stderr := runProgram(t, dir, nil, "jobs", "--failed", dir); !strings.Contains(stderr, "remote commands") {
		t.Errorf("with a worker on another host: got %q, want a note", stderr)
	}
}

func TestFailedJobsNoteEndedJobsWithErrors(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, c := range []struct {
		level slog.Level
		note  string
	}{
		{slog.LevelWarn, `^$`},
		{slog.LevelError, `left out: 1 of 2 jobs, which logged errors and ended with an unknown exit status`},
	} {
		m, err := embedded.Start(t.Context(), embedded.Config{Dir: dir, ConsoleErr: io.Discard})
		testutil.Must(t, err)
		pub, err := m.Publisher("main")
		testutil.Must(t, err)
		slog.New(pub.SlogHandler()).Log(t.Context(), c.level, "backup is late")
		testutil.Must(t, m.Close(t.Context()))
		code, stdout, stderr := runProgram(t, dir, nil, "jobs", "--failed", "--json", dir)
		if code != 0 || strings.TrimSpace(stdout) != "[]" || !regexp.MustCompile(c.note).MatchString(stderr) {
			t.Errorf("after %v: got exit code %d, %s and %q, want no job and %q", c.level, code, stdout, stderr, c.note)
		}
	}
}

// A killed master leaves no end record, but its job is still reported as died.
func TestKilledMasterIsReportedAsDied(t *testing.T) {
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
