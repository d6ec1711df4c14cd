//go:build integration && linux

package compose

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// webhookSource prints each alert on a line.
const webhookSource = `package main

import ("fmt"; "io"; "net/http")

func main() {
	panic(http.ListenAndServe("127.0.0.1:8080", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		fmt.Printf("%s\n", body)
	})))
}`

// startWebhook runs webhookSource on the collector's loopback interface, and returns its container.
func (p *project) startWebhook() string {
	t := p.t
	program := buildProgram(t, testutil.WriteFile(t, filepath.Join(t.TempDir(), "main.go"), webhookSource))
	webhook := docker(t, "run", "--detach", "--network", "container:"+p.containers("collector")[0],
		"--volume", program+":/webhook:ro", "--entrypoint", "/webhook", "--no-healthcheck", p.image("collector"))
	t.Cleanup(func() { docker(t, "rm", "--force", "--volumes", webhook) })
	return webhook
}

// The server is stopped for a minute, in which a worker logs errors.
func TestOutageIsReportedAndAlerts(t *testing.T) {
	const warning = "records are not arriving"
	commands := needCompose(t)
	buildStubImages(t)
	p := newProject(t, newest(commands))
	p.env = append(p.env, "WORKERS=1", "TRIALS_PAUSE=20ms", "ALERT=http://127.0.0.1:8080/")
	p.do("build", "worker")
	p.do("up", "--build", "--detach", "collector")
	p.awaitHealthy("collector", 1)
	webhook := p.startWebhook()

	p.do("stop", "nats")
	restartAt := time.Now().Add(time.Minute)
	p.do("up", "--no-deps", "--detach", "worker")
	harness.Until(t, "the alert", func() bool { return strings.Contains(containerLog(t, webhook), warning) })
	if out, err := p.logbraid("errors"); !isPartial(err) || !strings.Contains(err.Error(), "not connected to NATS") {
		t.Errorf("errors during the outage: got %v, want exit code 3 and the cause\n%s", err, out)
	}
	time.Sleep(time.Until(restartAt))
	if alerts := containerLog(t, webhook); strings.Count(alerts, "\n") != 1 {
		t.Errorf("got these alerts during the outage, want one:\n%s", alerts)
	}

	p.do("start", "nats")
	p.awaitProgress(1)
	p.do("stop", "worker")
	p.awaitEndOfAllRuns(1)
	harness.Until(t, "the record of the outage's end", func() bool {
		out, _ := p.logbraid("logs", "--logger", "logbraid")
		return strings.Contains(out, "records can arrive again")
	})
	out, err := p.logbraid("errors")
	t.Logf("errors:\n%s\nalerts:\n%s", out, containerLog(t, webhook))
	if err != nil || !strings.Contains(out, warning) || !strings.Contains(out, "does not converge") {
		t.Errorf("got the groups above and %v, want the outage and the worker's error", err)
	}
	testutil.Value(p.logbraid("verify"))
	p.check(1)
}

// poolScript counts each record in a file once its log call has returned. SETUP stands for the setup of logging.
const poolScript = `import logging, multiprocessing, os, time

def convert(part):
    done = os.open("done", os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)
    while True:
        logging.info("page converted")
        os.write(done, b"\n")
        time.sleep(0.01)

SETUP
with multiprocessing.get_context("fork").Pool(3) as pool:
    pool.map(convert, range(3))
`

func TestDockerStopLeavesACompleteLog(t *testing.T) {
	needCompose(t)
	claimImages(t)
	image := strings.Fields(guide(t).With("FROM python:").Text)[1]
	buildPythonStub(t, image)
	program := harness.Program(t, "logbraid")
	for name, setup := range map[string]string{
		"plain":  `logging.basicConfig(level="INFO")`,
		"module": "import logbraid; logbraid.setup_logging()",
	} {
		for _, flag := range []string{"--init=false", "--init", "--tty"} {
			t.Run(name+flag, func(t *testing.T) {
				dir := t.TempDir()
				testutil.Must(t, os.CopyFS(filepath.Join(dir, "logbraid"), os.DirFS("../../python/logbraid")))
				testutil.WriteFile(t, filepath.Join(dir, "pool.py"), strings.Replace(poolScript, "SETUP", setup, 1))
				id := docker(t, "run", "--detach", flag, "--network", "none", "--user", fmt.Sprint(os.Getuid()), "--workdir", "/job",
					"--volume", dir+":/job", "--volume", program+":/bin/logbraid:ro", image, "logbraid", "run", "--", "python3", "pool.py")
				defer docker(t, "rm", "--force", id)
				countDone := func() int {
					done, _ := os.ReadFile(filepath.Join(dir, "done"))
					return len(done)
				}
				harness.Until(t, "the pool to work", func() bool { return countDone() > 150 })
				begin := time.Now()
				docker(t, "stop", id)
				took := time.Since(begin)
				if code := docker(t, "inspect", "--format", "{{.State.ExitCode}}", id); code != "143" { // 137 after the grace period
					t.Errorf("got exit code %s, want 143:\n%s", code, containerLog(t, id))
				}
				logged := strings.Count(testutil.Value(execute(dir, nil, nil, program, "logs")), "page converted")
				t.Logf("stopped in %v, with %d records for %d calls", took, logged, countDone())
				if logged < countDone() {
					t.Error("records are missing")
				}
				testutil.Value(execute(dir, nil, nil, program, "verify"))
			})
		}
	}
}
