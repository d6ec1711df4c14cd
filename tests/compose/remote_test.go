//go:build integration && linux

package compose

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"

	"github.com/logbraid/logbraid/tests/lib/authority"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/natsclient"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// remoteListings are the guide's steps for another machine.
type remoteListings struct {
	listen             string // the line for the server's .env
	fetch, composeFile string
	run                string // logs ./task without Docker
	variables          string // the first line of run
}

func readRemoteListings(t *testing.T) remoteListings {
	run := guide(t).With("export LOGBRAID_NATS_URL_FILE").Text
	return remoteListings{
		listen:      guide(t).With("REMOTE_LISTEN=10.0.0.5:4223").Text,
		fetch:       guide(t).With("ssh server").Text,
		composeFile: guide(t).With("service: remote-worker").Text,
		run:         run,
		variables:   strings.SplitAfter(run, "\n")[0],
	}
}

// machines are three projects that share no network or volume: only the port that the server publishes.
type machines struct {
	remoteListings
	t                        *testing.T
	server, workers, analyst *project
	home                     string // where ssh arrives on the server
}

func TestOtherMachines(t *testing.T) {
	commands := needCompose(t)
	buildStubImages(t)
	buildPythonStub(t, strings.Fields(guide(t).With("FROM python:").Text)[1])
	for version, command := range commands {
		t.Run(version, func(t *testing.T) {
			m := startRemoteServer(t, command)
			m.startWorkers()
			m.startAnalyst()
			m.awaitDelivery()

			m.server.do("restart", "nats")
			m.awaitDelivery()
			m.cutLinkAndKillWorker()
			m.awaitDelivery()
			m.rotatePasswords()
			m.awaitDelivery()

			m.workers.do("stop", "--timeout", "120")
			const runs = 3 // and one more for the record of the death
			harness.Until(t, "the ends of all runs", func() bool { return m.server.countEndedRuns() == runs+1 })
			m.awaitRecord("worker died")
			m.checkOnlyTLSConnects()
			m.runPlainProcesses()
			harness.Until(t, "a complete log", func() bool {
				_, err := m.server.logbraid("verify")
				return err == nil
			})
			m.server.do("stop", "collector")
			m.server.checkWorkersOf(m.workers, runs)
		})
	}
}

// startRemoteServer follows the guide. The server's address is the gateway of an otherwise unused network.
func startRemoteServer(t *testing.T, compose []string) *machines {
	m := &machines{remoteListings: readRemoteListings(t), t: t, server: newProject(t, compose), home: t.TempDir()}
	network := docker(t, "network", "create", m.server.name+"_address")
	t.Cleanup(func() { docker(t, "network", "rm", network) })
	ip := docker(t, "network", "inspect", "--format", "{{(index .IPAM.Config 0).Gateway}}", network)
	if ip == "" {
		t.Fatal("the new network has no gateway")
	}
	m.server.env = append(m.server.env, "WORKERS=0", "APPS=trials,pricer")
	listen := strings.ReplaceAll(strings.TrimSpace(m.listen), "10.0.0.5:4223", fmt.Sprint(ip, ":", freeport.Get(t)))
	m.server.shell("echo " + listen + " >> .env\ndocker compose up --build --detach")
	m.server.shell(tagCollector(t))
	testutil.Must(t, os.Symlink(m.server.dir, filepath.Join(m.home, "myproject")))
	return m
}

// shell runs a listing in a directory of another machine, where logbraid is installed and ssh leads to the server.
func (m *machines) shell(dir, script string) {
	m.t.Helper()
	const ssh = `ssh() (cd "$SERVER_HOME" && sh -c "$2")` + "\n"
	env := []string{
		"SERVER_HOME=" + m.home,
		"PATH=" + filepath.Dir(harness.Program(m.t, "logbraid")) + ":" + os.Getenv("PATH"),
		"PYTHONPATH=" + filepath.Join(m.server.dir, "python"),
		"XDG_STATE_HOME=" + m.t.TempDir(),
		"LOGBRAID_CLOSE_TIMEOUT=2m",
	}
	_, err := execute(dir, env, nil, "sh", "-ec", ssh+m.server.adapt(script))
	testutil.Must(m.t, err)
}

// newMachine returns a project with the guide's Compose file and connection file for a role.
func (m *machines) newMachine(role string) *project {
	p := newProject(m.t, m.server.compose)
	p.moveBelowRepository()
	p.write(map[string]string{"docker-compose.yml": strings.ReplaceAll(m.composeFile, "worker", role)})
	m.fetchFile(p, role)
	return p
}

func (m *machines) fetchFile(p *project, role string) {
	m.shell(p.dir, "umask 077\n"+strings.ReplaceAll(m.fetch, "worker", role))
}

// startWorkers runs two replicas of the example worker, whose results show what it has logged. They have no wrapper,
// so the log must be complete even after a kill.
func (m *machines) startWorkers() {
	m.workers = m.newMachine("worker")
	m.workers.write(map[string]string{
		"pricer/Dockerfile": withoutWrapper(goDockerfile(m.t)),
		"docker-compose.override.yml": `services:
  worker:
    scale: 2
    environment: {TRIALS_PAUSE: 20ms, TRIALS_RESULTS: /tmp, LOGBRAID_CLOSE_TIMEOUT: 2m}
    volumes: ["results:/tmp"]
volumes:
  results:
`,
	})
	testutil.Must(m.t, harness.Build(filepath.Join(m.workers.dir, "pricer/worker"), "../../docs/examples/trials"))
	m.workers.do("up", "--build", "--detach")
}

func (m *machines) startAnalyst() {
	page := listing.Read(m.t, "../../docs/guides/consumers.md")
	m.analyst = m.newMachine("analyst")
	m.analyst.write(map[string]string{
		"pricer/main.py":    page.With("import signal").Text,
		"pricer/Dockerfile": page.With("FROM python:").Text,
	})
	m.analyst.shell("cp -r logbraid/python/logbraid pricer/; docker compose up --build --detach")
}

// awaitDelivery waits until new records reach the log and the analyst.
func (m *machines) awaitDelivery() {
	m.t.Helper()
	m.server.awaitProgress(2)
	countRead := func() int { return strings.Count(m.analyst.containerLogs("analyst"), "pricer round") }
	before := countRead()
	harness.Until(m.t, "the analyst to read on", func() bool { return countRead() > before })
}

func (m *machines) awaitRecord(text string) {
	m.t.Helper()
	harness.Until(m.t, "the record "+text, func() bool {
		out, _ := m.server.logbraid("logs", "--grep", text)
		return strings.Contains(out, text)
	})
}

// awaitWarning waits until each worker has printed text.
func (m *machines) awaitWarning(text string) {
	m.t.Helper()
	for _, id := range m.workers.containers("worker") {
		harness.Until(m.t, "the warning "+text, func() bool { return strings.Contains(containerLog(m.t, id), text) })
	}
}

// cutLinkAndKillWorker kills a worker whose newest records are only in its buffer.
func (m *machines) cutLinkAndKillWorker() {
	network := m.workers.name + "_default"
	ids := m.workers.containers("worker")
	countLosses := func(id string) int { return strings.Count(containerLog(m.t, id), "connection to NATS lost") }
	before := map[string]int{}
	for _, id := range ids {
		before[id] = countLosses(id)
		docker(m.t, "network", "disconnect", network, id)
	}
	for _, id := range ids {
		harness.Until(m.t, "the worker to notice the cut", func() bool { return countLosses(id) > before[id] })
	}
	docker(m.t, "kill", ids[0])
	docker(m.t, "wait", ids[0])
	for _, id := range ids {
		docker(m.t, "network", "connect", network, id)
	}
	docker(m.t, "start", ids[0])
}

// rotatePasswords leaves the running workers with the old password, then with a wrong certificate, and then with the new file.
func (m *machines) rotatePasswords() {
	m.server.shell(guide(m.t).With("passwords rotate").Text)
	m.awaitWarning("the credentials")

	url, _, _ := strings.Cut(m.server.do("exec", "-T", "nats", "sh", "remote.sh", "worker"), "\n")
	m.workers.write(map[string]string{"secrets/worker": url + "\n" + authority.New(m.t, "another").PEM})
	m.awaitWarning("certificate is not accepted")

	m.fetchFile(m.workers, "worker")
	m.fetchFile(m.analyst, "analyst")
}

func (m *machines) checkOnlyTLSConnects() {
	file := filepath.Join(m.workers.dir, "secrets/worker")
	url, _, _ := strings.Cut(testutil.ReadFile(m.t, file), "\n")
	natsclient.Connect(m.t, url, nats.RootCAs(file)).Close()
	for _, scheme := range []string{"ws:", "nats:"} {
		nc, err := natsclient.Dial(strings.Replace(url, "wss:", scheme, 1))
		if err == nil || os.IsTimeout(err) {
			nc.Close()
			m.t.Errorf("%s got the error %v, want a refusal", scheme, err)
		}
	}
}

// runPlainProcesses logs without Docker: the guide's command, a Python script, a Go worker, and a master with that worker.
func (m *machines) runPlainProcesses() {
	dir := m.t.TempDir()
	testutil.WriteExecutable(m.t, filepath.Join(dir, "task"), "#!/bin/sh\necho hello from afar\n")
	m.shell(dir, m.fetch+m.run)
	m.awaitRecord("hello from afar")

	for _, name := range []string{"master", "worker"} {
		testutil.Must(m.t, harness.Build(filepath.Join(dir, name), "../../docs/examples/"+name))
	}
	m.shell(dir, m.variables+`export LOGBRAID_APP=trials
LOGBRAID_WORKER=script /usr/bin/python3 -c 'import logging, logbraid; logbraid.setup_logging(); logging.info("table loaded")'
LOGBRAID_WORKER=alone ./worker
./master
test ! -e logs`)
	for _, worker := range []string{"script", "alone", "load"} {
		harness.Until(m.t, "the record of "+worker, func() bool {
			out, _ := m.server.logbraid("logs", "--worker", worker)
			return strings.Contains(out, "table loaded")
		})
	}
}
