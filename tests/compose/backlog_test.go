//go:build integration && linux

package compose

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/internal/base/filesystem"
	"github.com/logbraid/logbraid/tests/lib/checker"
	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// All volumes share a small disk, and the collector is away until the stream is full. The backlog leaves room to write it:
// the collector's start is all that it takes, and the log is complete, as the verdict says.
func TestBacklogOnSmallDisk(t *testing.T) {
	long.Full(t)
	if err := exec.Command("docker", "version").Run(); err != nil || harness.CanMount() != nil {
		t.Skip("needs Docker and root")
	}
	var compose []string
	for _, compose = range composeCommands(t) {
		break
	}
	if compose == nil {
		t.Skip("neither docker-compose nor the compose plugin of docker is installed")
	}
	buildStubImages(t)
	const diskSize = 160 << 20
	disk := harness.MountTmpfs(t, diskSize).Dir
	volumes := []string{"nats", "logs", "buffer", "results"}
	for _, user := range []string{"collector", "analyst", "operator", "worker", "w1", "otlp"} {
		volumes = append(volumes, "password-"+user)
	}
	port := freeport.Get(t)
	p := &project{
		t: t, name: fmt.Sprintf("lbtest%08x", rand.Uint32()), dir: buildContext(t), compose: compose, ledgers: t.TempDir(),
		env: []string{
			fmt.Sprintf("NATS_PORT=%d", port), fmt.Sprintf("METRICS_PORT=%d", freeport.Get(t)), "WORKERS=2", oldBuilder,
			"COMPOSE_DOCKER_CLI_BUILD=0", "COMPOSE_HTTP_TIMEOUT=600", "COMPOSE_FILE=docker-compose.yml:" + volumesOn(t, disk, volumes),
		},
	}
	t.Cleanup(p.remove)
	p.do("up", "--build", "--detach")
	p.awaitCatchUp(disk)
	limit := p.streamLimit()
	if limit == 0 || limit > diskSize/3 {
		t.Errorf("the stream's limit is %d on a disk of %d bytes", limit, diskSize)
	}
	p.do("stop", "collector")

	// The example workers would need hours to fill the stream, so one on the host helps.
	password := testutil.ReadFile(t, filepath.Join(disk, "password-w1", "password"))
	w1 := harness.StartWorker(t, "w1", harness.WorkerSpec{Ledger: p.ledgers, Serve: true, Payload: 2000},
		harness.PlainEnv(fmt.Sprintf("nats://127.0.0.1:%d", port), "w1", "LOGBRAID_NATS_USER=w1", "LOGBRAID_NATS_PASSWORD="+password,
			"LOGBRAID_NATS_INBOX=_INBOX.w1", "LOGBRAID_OVERFLOW=block", "LOGBRAID_BLOCK_TIMEOUT=10m"))
	w1.BeginLog(diskSize / 3 / 2000)
	harness.Until(t, "a full stream", func() bool { return strings.Contains(w1.Stderr(), "maximum bytes exceeded") })
	before := p.results()
	harness.Until(t, "more work beside a full stream", func() bool { return p.results() > before+40 })
	free, _ := filesystem.FreeSpace(disk)
	t.Logf("the stream is full at %d MiB, with %d of %d MiB free", limit>>20, free>>20, diskSize>>20)

	p.do("start", "collector")
	w1.WaitLogged()
	w1.Flush()
	w1.Send("stop")
	if r := w1.Report(); r.Acked != r.Logged || r.Dropped != 0 {
		t.Errorf("w1: %d logged, %d acknowledged, %d dropped: %s", r.Logged, r.Acked, r.Dropped, r.Close)
	}
	p.awaitCatchUp(disk)
	p.awaitHealthy("collector", 1)
	p.do("stop", "worker")
	p.awaitEndOfAllRuns(3)
	t.Log(p.do("exec", "-T", "collector", "/usr/local/bin/logbraid", "verify", "/var/log/logbraid")) // exits with 3 unless complete
	p.do("stop", "collector")

	results, err := filepath.Glob(filepath.Join(disk, "results", "*.txt"))
	if err != nil || len(results) != 2 {
		t.Fatalf("results of two workers: %v, %v", results, err)
	}
	for _, file := range results {
		testutil.Must(t, ledger(file, p.ledgers))
	}
	harness.Check(t, p.ledgers,
		checker.Destination{Path: filepath.Join(disk, "logs", "app.jsonl")},
		checker.Destination{Path: filepath.Join(disk, "logs", "app.log"), Format: checker.Text})
}

func (p *project) streamLimit() uint64 {
	p.t.Helper()
	out := docker(p.t, "exec", p.containers("collector")[0], "/usr/local/bin/collector", "stats", "--json")
	var report struct {
		Stream struct {
			MaxBytes uint64 `json:"max_bytes"`
		}
	}
	if err := json.Unmarshal([]byte(out), &report); err != nil {
		p.t.Fatalf("collector stats: %v\n%s", err, out)
	}
	return report.Stream.MaxBytes
}
