//go:build integration && linux

package compose

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

var fullDisk = flag.Bool("full-disk", false, "also fill the disk under the shipped set-ups, as the long run does")

// All volumes of one Docker host share a disk. When it has room again the log goes on, and nobody restarts anything.
func TestFullDisk(t *testing.T) {
	if !*fullDisk {
		long.Only(t)
	}
	if err := exec.Command("docker-compose", "ps", "--help").Run(); err != nil || harness.CanMount() != nil {
		t.Skip("needs Docker, docker-compose and root")
	}
	buildStubImages(t)
	dir := buildContext(t)
	for name, setUp := range map[string]struct {
		dir                 string
		servers, collectors []string
	}{
		"single":  {dir, []string{"nats"}, []string{"collector"}},
		"cluster": {filepath.Join(dir, "deploy", "cluster"), []string{"nats1", "nats2", "nats3"}, []string{"collector1", "collector2", "collector3"}},
	} {
		t.Run(name, func(t *testing.T) {
			disk := harness.MountTmpfs(t, 256<<20)
			p := &project{
				t: t, name: fmt.Sprintf("lbtest%08x", rand.Uint32()), dir: setUp.dir, compose: []string{"docker-compose"},
				env: []string{
					fmt.Sprintf("NATS_PORT=%d", freeport.Get(t)), fmt.Sprintf("METRICS_PORT=%d", freeport.Get(t)), "WORKERS=2", oldBuilder,
					"COMPOSE_DOCKER_CLI_BUILD=0", "COMPOSE_HTTP_TIMEOUT=600", "COMPOSE_FILE=docker-compose.yml:" + volumesOn(t, disk.Dir, append(setUp.servers, "logs")),
				},
			}
			t.Cleanup(p.remove)
			p.do("up", "--build", "--detach")
			p.awaitCatchUp(disk.Dir)
			for _, restart := range []bool{false, true} {
				filler := filepath.Join(disk.Dir, "filler")
				fill := func() { _ = exec.Command("sh", "-c", `cat /dev/zero >>"$0"`, filler).Run() }
				before := p.results()
				harness.Until(t, "ten seconds of work on a full disk", func() bool { fill(); return p.results() > before+80 })
				if restart {
					p.do(append([]string{"restart"}, setUp.servers...)...)
					before = p.results()
					harness.Until(t, "more work on a full disk", func() bool { fill(); return p.results() > before+40 })
				}
				testutil.Must(t, os.Remove(filler))
				began := time.Now()
				p.awaitCatchUp(disk.Dir)
				t.Logf("restart %v: the log had caught up after %v", restart, time.Since(began).Round(time.Second))
			}
			for _, c := range setUp.collectors {
				p.awaitHealthy(c, 1)
			}
		})
	}
}

// volumesOn writes a Compose file that puts volumes into a directory.
func volumesOn(t *testing.T, dir string, names []string) (file string) {
	text := "volumes:\n"
	for _, name := range names {
		testutil.Must(t, os.Mkdir(filepath.Join(dir, name), 0o755))
		text += fmt.Sprintf("  %s: {driver_opts: {type: none, o: bind, device: %q}}\n", name, filepath.Join(dir, name))
	}
	file = filepath.Join(t.TempDir(), "volumes.yml")
	testutil.Must(t, os.WriteFile(file, []byte(text), 0o644))
	return file
}

// awaitCatchUp waits until the log has a record for each result that the workers have now, and ten more.
func (p *project) awaitCatchUp(disk string) {
	p.t.Helper()
	want := p.results() + 10
	harness.Until(p.t, "the log to catch up", func() bool {
		out, _ := exec.Command("sh", "-c", `find "$0/logs" -name app.jsonl -exec cat {} +`, disk).Output()
		return strings.Count(string(out), `"logger":"trials.price"`) >= want
	})
}
