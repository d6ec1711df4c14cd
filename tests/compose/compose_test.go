//go:build integration && linux

// Package compose runs the shipped docker-compose.yml, as it is, and lets happen to it what happens: a killed collector, a
// restarted server, replicas that come and go.
package compose

import (
	"archive/tar"
	"bufio"
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// TestMain is for the harness's conditions only; no process here is a role of this binary.
func TestMain(m *testing.M) {
	harness.Main(func() int {
		code := m.Run()
		if err := releaseImages(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
		return code
	}, nil)
}

var delivery = flag.String("delivery", "", "stream or direct, instead of the file's own default")

var cluster = flag.Bool("cluster", false, "also start deploy/cluster, as the long run does")

// The file is accepted by each Compose that is here, and keeps its promises: not root, read-only, loopback only.
func TestCompose(t *testing.T) {
	commands := needCompose(t)
	family := fmt.Sprintf("lbtest%08x", rand.Uint32())
	buildStubImages(t)
	dir := buildContext(t)
	for version, command := range commands {
		t.Run(version, func(t *testing.T) {
			port := freeport.Get(t)
			p := &project{
				t: t, name: family + version[:1], dir: dir, compose: command, ledgers: t.TempDir(),
				env: []string{
					fmt.Sprintf("NATS_PORT=%d", port), fmt.Sprintf("METRICS_PORT=%d", freeport.Get(t)),
					"WORKERS=3", "APPS=trials, etl", "TRIALS_PAUSE=5ms", "LOGBRAID_DELIVERY=" + *delivery, oldBuilder, "COMPOSE_DOCKER_CLI_BUILD=0",
				},
			}
			p.do("config", "--quiet")
			if len(commands) > 1 && strings.HasPrefix(version, "1.") {
				long.Only(t) // two builds come too close to the ten minutes that go test allows
			}
			t.Cleanup(p.remove)
			p.test(port)
		})
		for name, test := range map[string]func(*project){
			"cluster": (*project).testCluster, "failover": (*project).testFailover, "own service": (*project).testOwnServiceInCluster,
		} {
			t.Run(version+" "+name, func(t *testing.T) {
				p := &project{
					t: t, name: family + version[:1] + name[:1], dir: filepath.Join(dir, "deploy", "cluster"), compose: command, ledgers: t.TempDir(),
					env: []string{fmt.Sprintf("NATS_PORT=%d", freeport.Get(t)), "APPS=etl,trials", "LOGBRAID_DELIVERY=" + *delivery, oldBuilder, "COMPOSE_DOCKER_CLI_BUILD=0"},
				}
				p.do("config", "--quiet")
				if !*cluster {
					long.Only(t)
				}
				t.Cleanup(p.remove)
				test(p)
			})
		}
	}
	t.Run("push", func(t *testing.T) { testPush(t, dir) })
}

func (p *project) test(port int) {
	start := exampleCommands(p.t)
	analyst := strings.SplitAfter(guide(p.t).With("analyst down").Text, "\n")
	p.shell(start[0])
	p.awaitHealthy("nats", 1)
	p.awaitHealthy("collector", 1)
	p.awaitHealthy("worker", 3)
	p.checkHardening("passwords", "nats", "collector", "worker")
	p.checkReleaseImage()
	p.awaitProgress(3)
	p.logFromHost(port)
	p.exec()
	p.read()
	p.shell(analyst[0])
	p.awaitHealthy("worker", 3)
	replicas := 3
	if long.Wanted() {
		p.injectFaults()
		replicas += 3
	}
	p.follow(start[1])
	p.copyLog()
	p.checkNoPasswords()
	p.do("stop", "worker")
	p.awaitEndOfAllRuns(replicas + 2) // and w1 and the wrapped program
	if long.Wanted() {                // the output of the killed wrapper may be missing; check compares the records with the results
		p.do("exec", "-T", "collector", "logbraid", "verify", "--accept", "killed by the test")
	}
	p.do("run", "--rm", "-T", "--no-deps", "collector", "verify", "/var/log/logbraid/app.jsonl")
	p.shell(analyst[1])
	p.check(replicas)
}

// injectFaults kills the collector, gives all users new passwords, and replaces a replica by three others.
func (p *project) injectFaults() {
	p.t.Helper()
	docker(p.t, "kill", p.containers("collector")[0])
	before := p.results()
	harness.Until(p.t, "workers to go on without a collector", func() bool { return p.results() > before+100 })
	p.do("start", "collector")
	p.awaitProgress(3)

	p.shell(guide(p.t).With("passwords rotate").Text)
	p.awaitProgress(3)

	// The next replica that starts finds what the killed one has left.
	docker(p.t, "rm", "--force", p.containers("worker")[0])
	p.env = append(p.env, "WORKERS=5")
	p.do("--profile", "analyst", "up", "--detach")
	p.awaitHealthy("worker", 5)
	p.awaitProgress(5)
	harness.Until(p.t, "the analyst to show a rate", func() bool {
		return strings.Contains(p.containerLogs("analyst"), "RATE  trials.price: ")
	})
}

// logFromHost is a worker outside of Compose, at the published port.
func (p *project) logFromHost(port int) {
	p.t.Helper()
	password := p.shell(guide(p.t).With("/run/secrets/w1/password").Text)
	w1 := harness.StartWorker(p.t, "w1", harness.WorkerSpec{Ledger: p.ledgers, Records: 500},
		harness.PlainEnv(fmt.Sprintf("nats://127.0.0.1:%d", port), "w1",
			"LOGBRAID_NATS_USER=w1", "LOGBRAID_NATS_PASSWORD="+password, "LOGBRAID_NATS_INBOX=_INBOX.w1"))
	if r := w1.Report(); r.Acked != 500 {
		p.t.Errorf("w1: %d of 500 acknowledged: %s", r.Acked, r.Close)
	}
}

// oldBuilder is the engine's own: it is always there, and asks no registry for what has a name here.
const oldBuilder = "DOCKER_BUILDKIT=0"

// exec builds the guide's wrapper for programs that only print, as the page says, and runs it once on a read-only root.
func (p *project) exec() {
	p.t.Helper()
	if _, err := execute(p.dir, []string{oldBuilder}, nil, "sh", "-c", tagCollector(p.t)); err != nil {
		p.t.Fatal(err)
	}
	image, volume := p.name+"_job", p.name+"_buffer"
	if _, err := execute("", []string{oldBuilder}, strings.NewReader(wrapper(p.t)), "docker", "build", "--tag", image, "-"); err != nil {
		p.t.Fatal(err)
	}
	docker(p.t, "run", "--rm", "--read-only", "--network", p.name+"_default", "--volume", volume+":/var/lib/logbraid",
		"--volume", p.name+"_password-worker:/run/secrets:ro", "--env", "LOGBRAID_NATS_URL=nats://nats:4222", "--env", "LOGBRAID_NATS_USER=worker",
		"--env", "LOGBRAID_NATS_PASSWORD_FILE=/run/secrets/password", "--env", "LOGBRAID_NATS_INBOX=_INBOX.worker",
		"--env", "LOGBRAID_APP=etl", "--env", "LOGBRAID_BUFFER_DIR=/var/lib/logbraid/buffer", "--user", "65532:65532",
		image, "sh", "-c", "echo table loaded; echo no such row >&2")
	harness.Until(p.t, "what the job printed", func() bool {
		logs := p.containerLogs("collector")
		return strings.Contains(logs, "] table loaded") && strings.Contains(logs, "] no such row")
	})
}

// checkReleaseImage builds the image of a release from a program that is there, as goreleaser does: it is like the one that compiles it.
func (p *project) checkReleaseImage() {
	p.t.Helper()
	dir := p.t.TempDir()
	platform := "linux/" + runtime.GOARCH
	image := p.name + "_released"
	for name, pkg := range map[string]string{"logbraid-collector": "../../cmd/collector", "logbraid": "../../cmd/logbraid"} {
		testutil.Must(p.t, harness.Build(filepath.Join(dir, platform, name), pkg))
	}
	docker(p.t, "cp", p.containers("collector")[0]+":/usr/share/doc/logbraid/.", dir)
	if _, err := execute("", []string{oldBuilder}, nil, "docker", "build", "--file", "../../deploy/release/Dockerfile",
		"--build-arg", "TARGETPLATFORM="+platform, "--tag", image, dir); err != nil {
		p.t.Fatal(err)
	}
	if got, want := p.describe(image), p.describe(p.image("collector")); got != want {
		p.t.Errorf("the image of a release is\n%s\nand the one built from source\n%s", got, want)
	}
}

// describe tells what is set in an image of the collector, and whose its files are.
func (p *project) describe(image string) string {
	p.t.Helper()
	id := docker(p.t, "create", image)
	defer docker(p.t, "rm", id)
	c := ".Config."
	text := docker(p.t, "inspect", "--format", "{{json "+c+"User}} {{json "+c+"Env}} {{json "+c+"Volumes}} {{json "+c+"Healthcheck}} {{json "+c+"Entrypoint}} {{json "+c+"Cmd}}", image)
	for _, path := range []string{
		"/usr/local/bin/logbraid", "/usr/local/bin/collector", "/var/log/logbraid", "/var/lib/logbraid",
		"/usr/share/doc/logbraid/LICENSE", "/usr/share/doc/logbraid/THIRD_PARTY_LICENSES",
	} {
		archive, err := execute("", nil, nil, "docker", "cp", id+":"+path, "-")
		testutil.Must(p.t, err)
		h, err := tar.NewReader(strings.NewReader(archive)).Next()
		testutil.Must(p.t, err)
		text += fmt.Sprintf("\n%s %d:%d %o", path, h.Uid, h.Gid, h.Mode)
	}
	return text
}

// image is one of the project's own, whichever way this Compose names them.
func (p *project) image(service string) string {
	p.t.Helper()
	for _, name := range []string{p.name + "_" + service, p.name + "-" + service} {
		if exec.Command("docker", "image", "inspect", name).Run() == nil {
			return name
		}
	}
	p.t.Fatalf("no image of %s", service)
	return ""
}

// checkHardening holds every container against what the file promises.
func (p *project) checkHardening(services ...string) {
	p.t.Helper()
	for _, service := range services {
		for _, id := range p.containers(service) {
			var c []struct {
				Config     struct{ User string }
				HostConfig struct {
					ReadonlyRootfs bool
					Memory         int64
					CapDrop        []string
					SecurityOpt    []string
					PortBindings   map[string][]struct{ HostIp string }
				}
			}
			if err := json.Unmarshal([]byte(docker(p.t, "inspect", id)), &c); err != nil || len(c) != 1 {
				p.t.Fatalf("inspect %s: %v", service, err)
			}
			h := c[0].HostConfig
			if c[0].Config.User != "65532:65532" || !h.ReadonlyRootfs || h.Memory == 0 || len(h.CapDrop) != 1 || len(h.SecurityOpt) == 0 {
				p.t.Errorf("%s is not confined as promised: %+v", service, c[0])
			}
			for port, bindings := range h.PortBindings {
				for _, b := range bindings {
					if b.HostIp != "127.0.0.1" {
						p.t.Errorf("%s: port %s is published on %q", service, port, b.HostIp)
					}
				}
			}
		}
	}
}

// awaitProgress waits until so many workers that have not ended are in the log, each with fifty more records than now.
func (p *project) awaitProgress(workers int) {
	p.t.Helper()
	var before map[string]runStats
	harness.Until(p.t, fmt.Sprintf("progress of %d workers", workers), func() bool {
		runs := p.runs()
		if before == nil && runs != nil {
			before = map[string]runStats{}
			for _, r := range runs {
				before[r.Run] = r
			}
		}
		n := 0
		for _, r := range runs {
			if r.Written >= before[r.Run].Written+50 {
				n++
			}
		}
		return n >= workers
	})
}

// awaitEndOfAllRuns waits until at least so many runs have ended, and none is open. A worker's wrapper has a run of its own only if
// it logs, as after a kill or a warning.
func (p *project) awaitEndOfAllRuns(atLeast int) {
	p.t.Helper()
	harness.Until(p.t, "the ends of all runs", func() bool { n := p.countEndedRuns(); return n >= atLeast && n == len(p.runs()) })
}

// countEndedRuns counts the runs that are over, and known to be: their last record is written.
func (p *project) countEndedRuns() int {
	n := 0
	for _, r := range p.runs() {
		if r.Ended {
			n++
		}
	}
	return n
}

// A runStats is one life of a worker, as the collector knows it.
type runStats struct {
	Run     string
	Worker  string
	Written int
	Ended   bool
}

// runs asks the collector.
func (p *project) runs() []runStats {
	out, err := execute("", nil, nil, "docker", "exec", p.containers("collector")[0], "/usr/local/bin/collector", "stats", "--json")
	if err != nil {
		return nil // it may be about to start
	}
	var report struct{ Runs []runStats }
	if err := json.Unmarshal([]byte(out), &report); err != nil {
		p.t.Fatalf("collector stats: %v\n%s", err, out)
	}
	return report.Runs
}

// results counts the rounds that the workers have done.
func (p *project) results() int {
	p.t.Helper()
	n := 0
	files, err := filepath.Glob(filepath.Join(p.volumes(p.image("worker"), "results"), "results", "*.txt"))
	testutil.Must(p.t, err)
	for _, f := range files {
		text, err := os.ReadFile(f)
		testutil.Must(p.t, err)
		n += bytes.Count(text, []byte("\n"))
	}
	return n
}

// checkNoPasswords fails the test if a container has printed one of the passwords.
func (p *project) checkNoPasswords() {
	p.t.Helper()
	logs := p.containerLogs("passwords", "nats", "collector", "worker", "analyst")
	names := []string{"password-collector", "password-analyst", "password-operator", "password-worker", "password-w1"}
	dir := p.volumes(p.image("nats"), names...)
	for _, name := range names {
		password, err := os.ReadFile(filepath.Join(dir, name, "password"))
		if err != nil || len(password) != 48 {
			p.t.Fatalf("%s: %d bytes, %v", name, len(password), err)
		}
		if strings.Contains(logs, string(password)) {
			p.t.Errorf("%s stands in the output of a container", name)
		}
	}
}

// check holds the log against the results: the worker writes a result when its log call has returned.
func (p *project) check(replicas int) {
	p.t.Helper()
	p.checkWorkersOf(p, replicas)
}

// checkWorkersOf is check for workers that may run in another project.
func (p *project) checkWorkersOf(workers *project, replicas int) {
	p.t.Helper()
	logs := p.volumes(workers.image("worker"), "logs")
	dir := workers.volumes(workers.image("worker"), "results", "buffer")
	files, err := filepath.Glob(filepath.Join(dir, "results", "*.txt"))
	testutil.Must(p.t, err)
	if len(files) != replicas {
		p.t.Errorf("%d runs left results, not %d", len(files), replicas)
	}
	for _, f := range files {
		testutil.Must(p.t, ledger(f, p.ledgers))
	}
	harness.Check(p.t, p.ledgers,
		checker.Destination{Path: filepath.Join(logs, "logs", "app.jsonl")},
		checker.Destination{Path: filepath.Join(logs, "logs", "app.log"), Format: checker.Text})
	if left, err := filepath.Glob(filepath.Join(dir, "buffer", "buffer", "*")); err != nil || len(left) > 0 {
		p.t.Errorf("left in the buffer directory: %v, %v", left, err)
	}
}

// ledger turns a file of results, WORKER.RUN.txt with lines "N LEVEL PRICE", into what the checker reads.
func ledger(results, dir string) error {
	worker, rest, _ := strings.Cut(filepath.Base(results), ".")
	runID := strings.TrimSuffix(rest, ".txt")
	in, err := os.ReadFile(results)
	if err != nil {
		return err
	}
	var out bytes.Buffer
	fmt.Fprintf(&out, "run %s %s\n", runID, worker)
	in = in[:bytes.LastIndexByte(in, '\n')+1]
	for lines := bufio.NewScanner(bytes.NewReader(in)); lines.Scan(); {
		var n int
		var level string
		if _, err := fmt.Sscanf(lines.Text(), "%d %s", &n, &level); err != nil {
			return fmt.Errorf("read %s: %q: %w", results, lines.Text(), err)
		}
		fmt.Fprintf(&out, "a 0 %d %s trials.price\n", n, level)
	}
	return os.WriteFile(filepath.Join(dir, worker+"."+runID+".ledger"), out.Bytes(), 0o644)
}
