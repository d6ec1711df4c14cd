//go:build unix

package commands

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/nats-io/nats.go/micro"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/broker/natsconn"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// startCollector starts a server and the program, and waits until the program is collecting.
func startCollector(t *testing.T, env []string, args ...string) (p *harness.Process, server *harness.Server, dir string) {
	t.Helper()
	server = harness.StartServer(t, harness.ServerSpec{})
	dir = t.TempDir()
	p = startProgram(t, dir, append([]string{"LOGBRAID_NATS_URL=" + server.URL}, env...), args...)
	untilStderr(t, p, "msg=collecting")
	return p, server, dir
}

func untilStderr(t *testing.T, p *harness.Process, text string) {
	t.Helper()
	harness.Until(t, fmt.Sprintf("%q on standard error", text), func() bool {
		return strings.Contains(p.Stderr(), text) || p.Exited()
	})
	if !strings.Contains(p.Stderr(), text) {
		t.Fatalf("ended without %q:\n%s", text, p.Output())
	}
}

func untilFile(t *testing.T, path, text string) {
	t.Helper()
	harness.Until(t, fmt.Sprintf("%q in %s", text, path), func() bool {
		b, _ := os.ReadFile(path)
		return strings.Contains(string(b), text)
	})
}

// With only a server address, the program writes a JSON file and a text file, and shows warnings on the console. A stop
// signal shuts it down cleanly, with a message.
func TestCollectWritesDefaultFilesUntilSignal(t *testing.T) {
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		t.Run(sig.String(), func(t *testing.T) {
			p, server, dir := startCollector(t, nil)
			publish(t, server.Connect(), "logs.etl.w1", `{"msg":"row loaded","level":"info"}`, `{"msg":"disk nearly full","level":"warn"}`)
			untilFile(t, filepath.Join(dir, "logs", "app.jsonl"), `"msg":"disk nearly full"`)
			untilFile(t, filepath.Join(dir, "logs", "app.log"), "row loaded")
			untilStderr(t, p, "disk nearly full")
			// Records published before the signal still reach the files.
			publish(t, server.Connect(), "logs.etl.w1", `{"msg":"the last one"}`)
			p.Signal(sig)
			p.WaitOK()
			untilFile(t, filepath.Join(dir, "logs", "app.jsonl"), `"msg":"the last one"`)
			for _, want := range []string{"stopping: writing the records received", "3 foreign records", "total", "stopped after"} {
				if !strings.Contains(p.Stderr(), want) {
					t.Errorf("%q is missing in:\n%s", want, p.Stderr())
				}
			}
			if p.Stdout() != "" {
				t.Errorf("on standard output: %s", p.Stdout())
			}
		})
	}
}

// Without its server the program waits, prints the reason, and can be interrupted.
func TestCollectWaitsForServerUntilInterrupted(t *testing.T) {
	url := fmt.Sprintf("nats://127.0.0.1:%d", freeport.Get(t))
	p := startProgram(t, t.TempDir(), nil, "run", "--nats-url", url)
	untilStderr(t, p, "NATS connection")
	p.Signal(syscall.SIGINT)
	if code := p.Wait(); code != 1 || !strings.Contains(p.Stderr(), "interrupted while starting") {
		t.Errorf("exit code %d:\n%s", code, p.Stderr())
	}
}

// A second signal during shutdown quits at once, if it arrives after signalDebounce.
func TestSecondSignalQuits(t *testing.T) {
	t.Parallel()
	p, server, _ := startCollector(t, []string{"LOGBRAID_CLOSE_TIMEOUT=10m"})
	server.Pause() // so that the end of the subscription is never confirmed
	began := time.Now()
	p.Signal(syscall.SIGINT)
	untilStderr(t, p, "stopping")
	harness.Until(t, "the program to quit", func() bool {
		p.Signal(syscall.SIGTERM)
		return p.Exited()
	})
	if lived := time.Since(began); lived < signalDebounce { // a slow machine only makes it longer
		t.Errorf("quit after %v, want it to ignore the signals of the first %v", lived, signalDebounce)
	}
	if code := p.Wait(); code != 1 || !strings.Contains(p.Stderr(), "quit without waiting") {
		t.Errorf("exit code %d:\n%s", code, p.Stderr())
	}
}

// For a Type=notify service, systemd waits until the collector reports that it is ready.
func TestCollectNotifiesSystemd(t *testing.T) {
	socket := filepath.Join(t.TempDir(), "notify")
	systemd, err := net.ListenPacket("unixgram", socket)
	testutil.Must(t, err)
	defer systemd.Close()
	startCollector(t, []string{"NOTIFY_SOCKET=" + socket})
	b := make([]byte, 100)
	if n, _, err := systemd.ReadFrom(b); err != nil || string(b[:n]) != "READY=1" {
		t.Errorf("systemd is told %q, %v", b[:n], err)
	}
}

// A storm of signals has the same effect as a single signal.
//
// Signals within signalDebounce count as one, by the program's clock. On a busy machine the program may receive the last signal
// later than that, and then it must quit.
func TestSignalStormCountsAsOneSignal(t *testing.T) {
	p, server, dir := startCollector(t, nil)
	publish(t, server.Connect(), "logs.etl.w1", `{"msg":"before the storm"}`)
	for range 20 {
		p.Signal(syscall.SIGHUP)
	}
	began := time.Now()
	for range 5 {
		p.Signal(syscall.SIGTERM)
		p.Signal(syscall.SIGHUP)
		p.Signal(syscall.SIGINT)
	}
	code := p.Wait()
	lived := time.Since(began)
	if code == 0 {
		untilFile(t, filepath.Join(dir, "logs", "app.jsonl"), "before the storm")
	} else if lived < signalDebounce || !strings.Contains(p.Stderr(), "quit without waiting") {
		t.Errorf("%v after %v:\n%s", p.State(), lived, p.Stderr())
	}
}

func TestHealthcheck(t *testing.T) {
	dir := t.TempDir()
	if code, _, stderr := runProgram(t, dir, nil, "healthcheck"); code != 1 || !strings.Contains(stderr, "no collector is running on logs") {
		t.Errorf("without a collector: %d, %s", code, stderr)
	}
	p, server, dir := startCollector(t, []string{"LOGBRAID_DIR=var/log"})
	env := []string{"LOGBRAID_DIR=var/log"}
	if code, stdout, stderr := runProgram(t, dir, env, "healthcheck"); code != 0 || stdout != "ok" {
		t.Errorf("with a collector: %d, %q, %s", code, stdout, stderr)
	}
	server.Kill()
	harness.Until(t, "an unhealthy collector", func() bool {
		code, _, stderr := runProgram(t, dir, env, "healthcheck")
		return code == 1 && strings.Contains(stderr, "not connected to NATS")
	})
	server.Restart()
	harness.Until(t, "a healthy collector", func() bool {
		code, _, _ := runProgram(t, dir, env, "healthcheck")
		return code == 0
	})
	p.Kill()
	if code, _, stderr := runProgram(t, dir, env, "healthcheck"); code != 1 || !strings.Contains(stderr, "no collector is running") {
		t.Errorf("after kill -9: %d, %s", code, stderr)
	}
}

func TestStats(t *testing.T) {
	t.Parallel()
	p, server, dir := startCollector(t, nil, "--http", "0")
	pub, err := publisher.New(publisher.Config{App: "etl", Worker: "w1", NATS: natsconn.Config{URL: server.URL}, CloseTimeout: harness.HangTimeout})
	testutil.Must(t, err)
	log := pub.Logger("load")
	for range 10 {
		log.Info("row loaded")
	}
	testutil.Must(t, pub.Close(t.Context()))
	publish(t, server.Connect(), "logs.etl.w1", `{"msg":"one"}`, `{"msg":"two"}`)
	var r status.Report
	var began time.Time // Turned in the first reply
	harness.Until(t, "two foreign records in the stats, and a writer that comes round", func() bool {
		code, stdout, stderr := runProgram(t, dir, nil, "stats", "--json")
		if code != 0 {
			t.Fatalf("exit code %d: %s", code, stderr)
		}
		if err := json.Unmarshal([]byte(stdout), &r); err != nil {
			t.Fatalf("%v in %s", err, stdout)
		}
		if began.IsZero() {
			began = r.Turned
		}
		return r.Foreign == 2 && r.Turned.After(began)
	})
	resolved, _ := filepath.EvalSymlinks(dir) // on macOS, TMPDIR contains a symlink
	if r.PID != p.Pid() || r.Dir != filepath.Join(resolved, "logs") || !r.Connected || len(r.Handlers) != 3 {
		t.Errorf("report %+v", r)
	}
	if want := (collector.Totals{Logged: 10, Written: 10}); r.Totals != want || len(r.Runs) != 1 || r.Runs[0].Totals != want {
		t.Errorf("of ten records: %+v, %+v", r.Totals, r.Runs)
	}
	_, table, _ := runProgram(t, dir, nil, "stats")
	if !strings.Contains(table, "etl/w1 "+pub.Identity().Run+" (ended)") || !strings.Contains(table, "json://logs/app.jsonl") || !strings.Contains(table, "2 foreign records") {
		t.Errorf("table:\n%s", table)
	}

	// The same stats are available over NATS, along with service discovery.
	nc := server.Connect()
	var found micro.Ping
	var there status.Report
	for subject, answer := range map[string]any{"$SRV.PING.logbraid": &found, "logs-stats": &there} {
		m, err := nc.Request(subject, nil, harness.HangTimeout)
		if err != nil {
			t.Fatalf("ask %s: %v", subject, err)
		}
		if err := json.Unmarshal(m.Data, answer); err != nil {
			t.Errorf("%v in %s", err, m.Data)
		}
	}
	if found.Name != "logbraid" || there.PID != r.PID || there.Totals != r.Totals {
		t.Errorf("by NATS: %+v, %+v", found, there)
	}

	// They are also available at the address of the status page.
	m := regexp.MustCompile(`serving the status page and metrics" address=http://(\S+)/`).FindStringSubmatch(p.Stderr())
	if m == nil {
		t.Fatalf("no metrics address on loopback in:\n%s", p.Stderr())
	}
	if code, _, stderr := runProgram(t, t.TempDir(), nil, "stats", "--http", m[1]); code != 0 {
		t.Errorf("by address: %d, %s", code, stderr)
	}
	get := func(path string) (int, string) {
		resp, err := http.Get("http://" + m[1] + path)
		testutil.Must(t, err)
		defer resp.Body.Close()
		body, _ := io.ReadAll(resp.Body)
		return resp.StatusCode, string(body)
	}
	for _, path := range []string{"/livez", "/readyz"} {
		if code, body := get(path); code != http.StatusOK || body != "ok\n" {
			t.Errorf("%s: %d %s", path, code, body)
		}
	}
	code, body := get("/metrics")
	for _, want := range []string{
		"\nlogbraid_records_foreign_total 2\n", "\nlogbraid_connected 1\n", "\nlogbraid_stalled 0\n",
		"\nlogbraid_records_written_total 10\n", "\nlogbraid_delay_seconds_count 10\n",
		"logbraid_handler_records_total{handler=\"json://logs/app.jsonl\"} ", "process_open_fds", "go_goroutines",
	} {
		if !strings.Contains(body, want) {
			t.Errorf("/metrics (%d) lacks %q", code, want)
		}
	}
}

// An address that is in use is detected before anything is started.
func TestCollectFailsEarlyIfHTTPAddressInUse(t *testing.T) {
	first, server, _ := startCollector(t, nil, "--http", "0")
	m := regexp.MustCompile(`serving the status page and metrics" address=http://(\S+)/`).FindStringSubmatch(first.Stderr())
	dir := t.TempDir()
	code, _, stderr := runProgram(t, dir, nil, "--nats-url", server.URL, "--http", m[1])
	if code != 1 || !strings.Contains(stderr, m[1]) {
		t.Errorf("exit code %d: %s", code, stderr)
	}
	if entries, _ := os.ReadDir(dir); len(entries) != 0 {
		t.Errorf("something was made: %v", entries)
	}
}

// The collector keeps running when the reader of its standard output exits.
func TestCollectSurvivesClosedStdout(t *testing.T) {
	t.Parallel()
	server := harness.StartServer(t, harness.ServerSpec{})
	dir := t.TempDir()
	exe, err := os.Executable()
	testutil.Must(t, err)
	p := harness.Start(t, harness.Command{
		Name: "collector | true",
		Args: []string{"sh", "-c", `"$0" run --handler console://stdout --handler json://logs/app.jsonl | true; echo done`, exe},
		Env:  []string{asProgram + "=1", "LOGBRAID_NATS_URL=" + server.URL},
		Dir:  dir,
	})
	untilStderr(t, p, "msg=collecting")
	for i := range 20 {
		publish(t, server.Connect(), "logs.etl.w1", fmt.Sprintf(`{"msg":"record %d"}`, i))
		untilFile(t, filepath.Join(dir, "logs", "app.jsonl"), fmt.Sprintf("record %d", i))
	}
	if code, _, stderr := runProgram(t, dir, nil, "healthcheck"); code != 0 {
		t.Errorf("healthcheck: %d, %s", code, stderr)
	}
	var r status.Report
	_, stdout, _ := runProgram(t, dir, nil, "stats", "--json")
	testutil.Must(t, json.Unmarshal([]byte(stdout), &r))
	collector, err := os.FindProcess(r.PID)
	testutil.Must(t, err)
	testutil.Must(t, collector.Signal(syscall.SIGTERM))
	p.WaitOK()
}

// No credential appears in anything that the program prints or leaves behind.
func TestNoCredentialInOutput(t *testing.T) {
	const secret = "s3cr3t"
	server := harness.StartServer(t, harness.ServerSpec{Args: []string{"--user", "u", "--pass", secret}})
	dir := t.TempDir()
	url := strings.Replace(server.URL, "nats://", "nats://u:"+secret+"@", 1)
	p := startProgram(t, dir, []string{"LOGBRAID_NATS_URL=" + url}, "run", "--diagnostics", "debug")
	untilStderr(t, p, "msg=collecting")
	server.Kill()
	untilStderr(t, p, "NATS connection")
	_, stats, _ := runProgram(t, dir, nil, "stats", "--json")
	_, config, _ := runProgram(t, dir, []string{"LOGBRAID_NATS_URL=" + url, "LOGBRAID_NATS_TOKEN=" + secret}, "config")
	p.Signal(syscall.SIGTERM)
	p.Wait()
	for what, text := range map[string]string{"stderr": p.Stderr(), "stats": stats, "config": config} {
		if strings.Contains(text, secret) {
			t.Errorf("%s holds the password:\n%s", what, text)
		}
	}
	err := filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		b, err := os.ReadFile(path)
		if strings.Contains(string(b), secret) {
			t.Errorf("%s holds the password", path)
		}
		return err
	})
	testutil.Must(t, err)
}

func TestCollectCountsRecordsThatReachNoFile(t *testing.T) {
	p, server, dir := startCollector(t, []string{"LOGBRAID_HANDLERS=file://logs/errors.log?level=error"})
	publish(t, server.Connect(), "logs.etl.w1", `{"msg":"row loaded"}`, `{"msg":"disk full","level":"error"}`)
	untilFile(t, filepath.Join(dir, "logs", "errors.log"), "disk full")
	p.Signal(syscall.SIGTERM)
	p.WaitOK()
	const want = "1 record reached no file: no file handler matches it; add the handler default://"
	if got := p.Stderr(); !strings.Contains(got, want) || strings.Contains(got, "all received records are written") {
		t.Errorf("got:\n%s\nwant %q, and no claim that all are written", got, want)
	}
}
