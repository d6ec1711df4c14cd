//go:build unix

package commands

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

func publish(t *testing.T, nc *nats.Conn, subject string, lines ...string) {
	t.Helper()
	for _, line := range lines {
		testutil.Must(t, nc.Publish(subject, []byte(line)))
	}
	testutil.Must(t, nc.FlushTimeout(harness.HangTimeout))
}

// waitSubscribed publishes probe records until the program shows one.
func waitSubscribed(t *testing.T, nc *nats.Conn, subject string, shown func() bool) {
	t.Helper()
	harness.Until(t, "tail to listen", func() bool {
		publish(t, nc, subject, `{"level":"fatal","logger":"etl","msg":"hello"}`)
		return shown()
	})
}

func TestLogsCommandReadsFromNATS(t *testing.T) {
	b := harness.StartServer(t, harness.ServerSpec{})
	nc := b.Connect()
	tails := map[string]*harness.Process{}
	for name, args := range map[string][]string{
		"text":   {"--level", "warn", "--logger", "etl", "--app", "shop,other"},
		"grep":   {"--grep", `two\\nlines.*rows=7$|hello`, "--where", "level=fatal", "--worker", "w*"},
		"json":   {"--json", "--level", "error"},
		"prefix": {"--prefix", "braid", "--worker", "w9"},
	} {
		tails[name] = startProgram(t, t.TempDir(), []string{"NATS_URL=" + b.URL, "TERM=xterm"}, append([]string{"logs"}, args...)...)
		subject := "logs.shop.w1"
		if name == "prefix" {
			subject = "braid.shop.w9"
		}
		waitSubscribed(t, nc, subject, func() bool { return tails[name].Stdout() != "" })
	}
	publish(t, nc, "logs.shop.w1",
		`{"level":"info","logger":"etl","msg":"not shown"}`,
		`{"level":"fatal","logger":"etl","msg":"two\nlines","rows":7,"stack":"main.go:1\n2026-11-21T10:00:00.123456Z FATAL forged[w1] line"}`,
		`{"level":"error","logger":"web","msg":"\u001b[2Jelsewhere"}`)
	publish(t, nc, "braid.shop.w9", `{"msg":"last"}`)
	publish(t, nc, "braid.shop.w1", `{"msg":"of another"}`)
	publish(t, nc, "logs.shop.w1", `{"level":"fatal","logger":"etl","msg":"hello, two\nlines","rows":7,"the":"end"}`)

	harness.Until(t, "everything to be shown", func() bool {
		return strings.Contains(tails["text"].Stdout(), "the=end") && strings.Contains(tails["json"].Stdout(), `"the":"end"`) &&
			strings.Contains(tails["grep"].Stdout(), "the=end") && strings.Contains(tails["prefix"].Stdout(), "last")
	})
	shown := func(name string) (lines []string) {
		for line := range strings.Lines(tails[name].Stdout()) {
			if !strings.Contains(line, "hello") {
				_, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "Z ")
				if rest == "" {
					rest = strings.TrimSuffix(line, "\n")
				}
				lines = append(lines, rest)
			}
		}
		return lines
	}
	for name, want := range map[string][]string{
		"text":   {`FATAL etl[w1] two\nlines rows=7 foreign=true`, `    main.go:1`, `FATAL forged[w1] line`},
		"prefix": {`INFO  [w9] last foreign=true`},
		"grep":   nil, // its only matching line contains "hello"
	} {
		if got := shown(name); strings.Join(got, "\n") != strings.Join(want, "\n") {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
	// The forged line is indented, like every line of a stack.
	if text := tails["text"].Stdout(); !strings.Contains(text, "\n    2026-11-21T10:00:00.123456Z FATAL forged") || strings.Contains(text, "\x1b") {
		t.Errorf("%q", text)
	}
	n := 0
	for line := range strings.Lines(tails["json"].Stdout()) {
		var v map[string]any
		if err := json.Unmarshal([]byte(line), &v); err != nil {
			t.Errorf("%v: %s", err, line)
		}
		if v["logger"] == "web" && v["msg"] == "\x1b[2Jelsewhere" && v["worker"] == "w1" {
			n++
		}
	}
	if n != 1 {
		t.Errorf("the record in JSON was written %d times", n)
	}
	// Ctrl-C is the normal way to stop it.
	for name, p := range tails {
		p.Signal(syscall.SIGINT)
		if code := p.Wait(); code != 0 || p.Stderr() != "" {
			t.Errorf("%s: exit code %d, %q", name, code, p.Stderr())
		}
	}
}

// The program exits when the reader closes its output, even if nothing more is logged.
func TestLogsExitsOnClosedPipe(t *testing.T) {
	b := harness.StartServer(t, harness.ServerSpec{})
	nc := b.Connect()
	exe, err := os.Executable()
	testutil.Must(t, err)
	r, w, err := os.Pipe()
	testutil.Must(t, err)
	defer r.Close()
	ctx, cancel := context.WithTimeout(t.Context(), harness.HangTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, exe, "logs")
	cmd.Env = append(os.Environ(), asProgram+"=1", "NATS_URL="+b.URL)
	cmd.Stdout = w
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	testutil.Must(t, cmd.Start())
	w.Close()
	first := make(chan struct{})
	go func() { r.Read(make([]byte, 1)); close(first) }()
	waitSubscribed(t, nc, "logs.a.b", func() bool {
		select {
		case <-first:
			return true
		default:
			return false
		}
	})
	r.Close()
	if err := cmd.Wait(); err != nil || stderr.String() != "" {
		t.Errorf("%v, stderr %q", err, stderr.String())
	}
}

// A reader that misses records gets their exact count.
func TestLogsReportsMissedRecords(t *testing.T) {
	b := harness.StartServer(t, harness.ServerSpec{})
	nc := b.Connect()
	p := startProgram(t, t.TempDir(), []string{"NATS_URL=" + b.URL}, "logs", "--json")
	waitSubscribed(t, nc, "logs.a.b", func() bool { return p.Stdout() != "" })
	w := harness.StartWorker(t, "w1", harness.WorkerSpec{Records: 10, Serve: true, SkipClose: true}, harness.PlainEnv(b.URL, "w1"))
	w.WaitLogged() // with no acks, the worker keeps resending its first records; they are shown once
	harness.Until(t, "the records", func() bool { return strings.Contains(p.Stdout(), `"worker":"w1"`) })
	// records returns the worker's run and the number of its records shown so far.
	records := func() (run string, n uint64) {
		for line := range strings.Lines(p.Stdout()) {
			var v struct {
				Worker, Run string
				Seq         uint64
			}
			testutil.Must(t, json.Unmarshal([]byte(line), &v))
			if v.Worker == "w1" && v.Seq < 1000 {
				run = v.Run
				n++
				if v.Seq != n {
					t.Errorf("seq %d as the %d. record", v.Seq, n)
				}
			}
		}
		return run, n
	}
	run, _ := records()
	w.Kill()
	m := nats.NewMsg("logs.etl.w1")
	line := fmt.Appendf(nil, `{"time":"2026-11-21T10:00:00.123456789Z","level":"info","logger":"","msg":"m","app":"etl","worker":"w1","run":"%s","seq":1000}`+"\n", run)
	batch := wire.Batch{Run: run, First: 1000, Last: 1000, Count: 1, Dropped: 9, Oldest: 1000, CRC: wire.Checksum(line)}
	m.Header.Set(wire.HeaderName, string(batch.AppendHeader(nil)))
	m.Data = line
	testutil.Must(t, nc.PublishMsg(m))
	harness.Until(t, "the record behind the gap", func() bool { return strings.Contains(p.Stdout(), `"seq":1000}`) })
	p.Signal(syscall.SIGTERM)
	p.WaitOK()
	_, last := records()
	want := fmt.Sprintf("collector: %d records of etl/w1 (run %s, seq %d to 999) did not reach this consumer, 9 more were dropped by their publisher", 999-last-9, run, last+1)
	total := fmt.Sprintf("in total, %d records did not reach this program and 9 were dropped", 999-last-9)
	if !strings.Contains(p.Stderr(), want) || !strings.Contains(p.Stderr(), total) {
		t.Errorf("stderr:\n%s\nwant %s", p.Stderr(), want)
	}
}

func TestLogsSinceReplaysStream(t *testing.T) {
	b := harness.StartServer(t, harness.ServerSpec{Args: []string{"-js", "-sd", t.TempDir()}})
	nc := b.Connect()
	js := natsclient.JetStream(nc)
	ctx, cancel := context.WithTimeout(t.Context(), harness.HangTimeout)
	defer cancel()
	if _, err := js.CreateStream(ctx, jetstream.StreamConfig{Name: "LOGS", Subjects: []string{"logs.>"}}); err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	for _, ago := range []time.Duration{2 * time.Hour, 50 * time.Minute, 10 * time.Minute} {
		text := fmt.Sprintf(`{"time":%q,"msg":"%s ago"}`, now.Add(-ago).Format(time.RFC3339Nano), ago)
		if _, err := js.Publish(ctx, "logs.a.b", []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	for since, want := range map[string][]string{
		"1h": {"50m0s ago", "10m0s ago"},
		"3h": {"2h0m0s ago", "50m0s ago", "10m0s ago"},
		now.Add(-11 * time.Minute).Format(time.RFC3339): {"10m0s ago"},
	} {
		p := startProgram(t, t.TempDir(), []string{"NATS_URL=" + b.URL, "LOGBRAID_DELIVERY=stream"}, "logs", "--since", since)
		harness.Until(t, "the records since "+since, func() bool { return strings.Contains(p.Stdout(), want[len(want)-1]) })
		p.Signal(syscall.SIGINT)
		p.WaitOK()
		for i, line := range strings.Split(strings.TrimSpace(p.Stdout()), "\n") {
			if i >= len(want) || !strings.Contains(line, want[i]) {
				t.Errorf("since %s:\n%s\nwant %v", since, p.Stdout(), want)
			}
		}
	}
}

func TestLogsUsageErrors(t *testing.T) {
	code, stdout, stderr := runProgram(t, t.TempDir(), []string{"NATS_URL=http://h"}, "logs",
		"--level", "loud", "--logger", "a,,b", "--where", "x", "--grep", "(", "--since", "someday")
	for _, want := range []string{"--level=\"loud\"", "--logger=\"a,,b\"", "--where=\"x\"", "--grep=\"(\"", "--since=\"someday\"", "NATS_URL="} {
		if !strings.Contains(stderr, want) {
			t.Errorf("%s is not told", want)
		}
	}
	if code != 2 || stdout != "" || t.Failed() {
		t.Errorf("exit code %d\n%s\n%s", code, stdout, stderr)
	}
	code, _, stderr = runProgram(t, t.TempDir(), nil, "logs", "--nats-url", "nats://h", "--since", "1h", "--tail", "3")
	if code != 2 || !strings.Contains(stderr, "--delivery stream --since 1h") || !strings.Contains(stderr, "--tail: only works on the log files") {
		t.Errorf("exit code %d, %s", code, stderr)
	}
	for _, args := range [][]string{{"logs"}, {"errors"}, {"logs", "nothing.jsonl"}} {
		if code, _, stderr := runProgram(t, t.TempDir(), nil, args...); code != 1 || !strings.Contains(stderr, "no JSON log") {
			t.Errorf("%v: exit code %d, %s", args, code, stderr)
		}
	}
}

// "logs" and "errors" read the files of a running master: old records, new records, and errors with their context.
func TestLogsAndErrorsCommandsReadLiveLog(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	logs := filepath.Join(dir, "logs")
	m := harness.StartMaster(t, harness.MasterSpec{Dir: logs})
	w := harness.StartWorker(t, "w1", harness.WorkerSpec{Serve: true}, m.WorkerEnv("w1"))
	w.Log(100)
	harness.Until(t, "the first records", func() bool {
		_, stdout, _ := runProgram(t, dir, nil, "logs", "--worker", "w1", "--tail", "1", "--json")
		return strings.Contains(stdout, `"seq":100}`)
	})
	p := startProgram(t, dir, nil, "logs", "--follow", "--tail", "2", "--worker", "w1", "--json")
	harness.Until(t, "the newest two records", func() bool { return strings.Contains(p.Stdout(), `"seq":100}`) })
	w.Log(100)
	harness.Until(t, "what is logged now", func() bool { return strings.Contains(p.Stdout(), `"seq":200}`) })
	p.Signal(syscall.SIGINT)
	p.WaitOK()
	for i := range 102 {
		if seq := fmt.Sprintf(`"seq":%d}`, 99+i); !strings.Contains(p.Stdout(), seq) {
			t.Fatalf("%s is missing in\n%s", seq, p.Stdout())
		}
	}

	live := startProgram(t, dir, nil, "errors", "--follow", "--grep", "worker died")
	harness.Until(t, "the empty list", func() bool { return strings.Contains(live.Stdout(), "no warnings or errors match") })
	w.Kill()
	harness.Until(t, "the new group", func() bool { return strings.Contains(live.Stdout(), "worker died") })
	harness.Until(t, "the death in the list", func() bool {
		_, stdout, _ := runProgram(t, dir, nil, "errors", "--job", "last")
		return strings.Contains(stdout, "worker died")
	})
	var groups []struct{ ID, Text string }
	_, stdout, _ := runProgram(t, dir, nil, "errors", "--json", "--grep", "worker died")
	if err := json.Unmarshal([]byte(stdout), &groups); err != nil || len(groups) != 1 {
		t.Fatalf("%v: %s", err, stdout)
	}
	if code, stdout, stderr := runProgram(t, dir, nil, "errors", groups[0].ID); code != 0 || !strings.Contains(stdout, "worker died pid=") {
		t.Errorf("exit code %d\n%s%s", code, stdout, stderr)
	}
}

// A reader gets each record once and in order while files are rotated and compressed, and the master is killed.
func TestLogsFollowSurvivesMasterKills(t *testing.T) {
	long.Costly(t)
	dir := t.TempDir()
	logs := filepath.Join(dir, "logs")
	spec := harness.MasterSpec{Dir: logs, Handlers: []string{"json://" + logs + "/app.jsonl?rotate=256KiB&compress=zstd"}}
	m := harness.StartMaster(t, spec)
	w := harness.StartWorker(t, "w1", harness.WorkerSpec{Serve: true}, m.WorkerEnv("w1"))
	const each, kills = 5000, 3
	w.Log(each)
	harness.Until(t, "the first records", func() bool {
		_, stdout, _ := runProgram(t, dir, nil, "logs", "--worker", "w1", "--tail", "1", "--json")
		return strings.Contains(stdout, fmt.Sprintf(`"seq":%d}`, each))
	})
	p := startProgram(t, dir, nil, "logs", "--follow", "--tail", "1", "--worker", "w1", "--json")
	harness.Until(t, "the newest record", func() bool { return p.Stdout() != "" })
	for range kills {
		w.Log(each)
		m.Kill()
		m = harness.StartMaster(t, spec)
	}
	harness.Until(t, "the last record", func() bool { return strings.Contains(p.Stdout(), fmt.Sprintf(`"seq":%d}`, each+kills*each)) })
	seq := each
	for line := range strings.Lines(p.Stdout()) {
		if !strings.Contains(line, fmt.Sprintf(`"seq":%d}`, seq)) {
			t.Fatalf("in place of seq %d: %s", seq, line)
		}
		seq++
	}
	if p.Stderr() != "" {
		t.Error(p.Stderr())
	}
}

func TestEachCommandReportsTypeMismatchOnce(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	testutil.WriteFile(t, dir+"/shop.log", strings.Repeat("time=2020-03-10T10:00:00Z level=error msg=failed code=503\n", 3))
	const note = `"code" is not text`
	for _, command := range []string{"logs", "logs --limit 1", "logs --tail 1", "query", "fields", "errors"} {
		for _, expression := range []string{"code!=5xx", "code=5xx or failed"} {
			code, stdout, stderr := runProgram(t, dir, nil, append(strings.Fields(command), "shop.log", "--filter", expression)...)
			if code != 2 || strings.Contains(stdout, note) || strings.Count(stderr, note) != 1 {
				t.Errorf("%s --filter %q: exit code %d\n%s%s", command, expression, code, stdout, stderr)
			}
		}
	}
}

func TestTailOfALargeExternalLogOmitsOnlySeq(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	testutil.WriteFile(t, dir+"/shop.log", strings.Repeat("time=2020-03-10T10:00:00Z level=info msg=accepted\n", 2000))
	for flags, wantEnd := range map[string]string{
		"--json":        `"app":"file","worker":"shop.log","run":"[0-9a-f]+"}`,
		"--csv":         `,info,,shop.log,accepted,,`,
		"--columns seq": `2000`,
	} {
		code, stdout, stderr := runProgram(t, dir, nil, strings.Fields("logs shop.log --tail 1 "+flags)...)
		if code != 0 || !regexp.MustCompile(wantEnd+`\s*$`).MatchString(stdout) {
			t.Errorf("%s: exit code %d\n%s%s\nwant it to end in %s", flags, code, stdout, stderr, wantEnd)
		}
	}
}

// The reading commands take the files of other programs, and pipes.
func TestReadCommandsAcceptExternalLogs(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	dir := t.TempDir()
	const text = `2026/12/22 22:34:05 [error] 7#7: disk full
10.0.0.7 - - [22/Dec/2026:22:34:06 +0000] "GET /a HTTP/1.1" 200 2326
10.0.0.7 - - [22/Dec/2026:22:34:07 +0000] "GET /b HTTP/1.1" 404 9000
`
	exe, err := os.Executable()
	testutil.Must(t, errors.Join(err, os.Symlink(exe, dir+"/logbraid"), os.WriteFile(dir+"/web.log", []byte(text), 0o600)))
	for script, want := range map[string]string{
		`logbraid logs web.log -l warn`: `^2026-12-2\S+ ERROR \[web.log\] 7#7: disk full$`,
		`cat web.log | logbraid errors - $(logbraid errors web.log --json | sed -n 's/.*"id": *"\([0-9a-f]*\)".*/\1/p')`: `(?s)disk full.*path=/b`,
		`sed 1d web.log | logbraid errors -`:                                   `^no line was recognised`,
		`cat web.log | logbraid query 'sum(size)' --filter 'not statsu=1' -`:   `11326.*did you mean "status"`,
		`logbraid logs --json web.log | logbraid query --csv --by worker -d -`: `web.log,3$`,
		`logbraid logs web.log --sort size --limit 1 --columns path`:           `^path\n/b$`,
		`logbraid logs web.log -e 404 -e GET --columns path`:                   `^path\n/b$`,
		`echo '{"msg":"order","customer":"acme"}' | logbraid logs --csv -`:     `^time,level,logger,worker,msg,error,fields\n.*,order,,"{""customer"":""acme""}"$`,
		`sed 1d web.log | sed s/404/502/ | logbraid errors -`:                  `ERROR request failed: GET /b \(status 502\)$`,
		// The writer does not exit until the reader has exited.
		`mkfifo done; (cat web.log; cat done) | (logbraid logs - --filter status=404 --limit 1; : >done)`: `^[^\n]*path=/b[^\n]*$`,
	} {
		p := startListing(t, dir, script)
		if code := p.Wait(); code != 0 || !regexp.MustCompile(want).MatchString(p.Stdout()+p.Stderr()) {
			t.Errorf("%s: exit code %d\n%s%s\nwant %s", script, code, p.Stdout(), p.Stderr(), want)
		}
	}
}
