//go:build integration && linux

package compose

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The example master on the host, with the guide's commands. tests/programs runs it the other ways.
func TestExampleMasterOnHost(t *testing.T) {
	script := listing.Read(t, "../../docs/guides/go-master.md").With("docker compose up").Text
	commands := needCompose(t)
	buildStubImages(t)
	port := fmt.Sprint(freeport.Get(t))
	work := t.TempDir()
	p := &project{
		t: t, name: fmt.Sprintf("lbtest%08x", rand.Uint32()), dir: buildContext(t), compose: newest(commands),
		env: []string{"NATS_PORT=" + port, fmt.Sprintf("METRICS_PORT=%d", freeport.Get(t)), oldBuilder, "COMPOSE_DOCKER_CLI_BUILD=0",
			"WORK=" + work, "XDG_STATE_HOME=" + t.TempDir(), "LOGBRAID_CLOSE_TIMEOUT=2m"},
	}
	testutil.Must(t, harness.Build(filepath.Join(work, "tables"), "../../docs/examples/tables"))
	for _, table := range harness.Tables {
		testutil.Must(t, os.WriteFile(filepath.Join(work, table), []byte(harness.TableText(table, 0, harness.TableRows)), 0o644))
	}
	t.Cleanup(p.remove)
	run := `cd "$WORK"; ./tables ` + strings.Join(harness.Tables, " ") + ` || echo "exit $?"`
	if out := p.shell(strings.NewReplacer("4222", port, "./etl", run).Replace(script)); !strings.HasSuffix(strings.TrimSpace(out), "exit 1") {
		t.Errorf("the master has not failed:\n%s", out)
	}
	collector := p.containers("collector")[0]
	harness.CheckTables(t, func(args ...string) string {
		out, _ := execute("", nil, nil, append([]string{"docker", "exec", collector, "logbraid"}, args...)...)
		return out
	})
	if _, err := os.Stat(filepath.Join(work, "logs")); err == nil {
		t.Error("the master has written a log of its own")
	}
}
