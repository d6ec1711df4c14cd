//go:build integration && linux

package compose

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The guide's Go worker fails as it starts, and Docker restarts it. No other worker shares its volume.
func TestCrashLoopShowsItsCause(t *testing.T) {
	commands := needCompose(t)
	buildStubImages(t)
	p := newProject(t, newest(commands))
	page := guide(t)
	p.makeOwnRepository(strings.Replace(page.With("build: pricer").Text, "unless-stopped", "always", 1))
	fail := strings.NewReplacer(`"time"`, `"os"`, "time.Sleep(time.Second)", `slog.Error("DATABASE_URL is not set"); os.Exit(1)`)
	p.write(map[string]string{
		"pricer/main.go":    fail.Replace(goWorker(t)),
		"pricer/Dockerfile": goDockerfile(t),
	})
	p.shell(page.With("mod init").Text)
	p.shell(startOwnServices(t))
	p.awaitHealthy("collector", 1)

	deaths := func() float64 { return p.metric(regexp.QuoteMeta(`logbraid_worker_deaths_total{cause="failed"}`)) }
	before := deaths()
	harness.Until(t, "the counter of LogbraidCrashLoop to rise", func() bool { return deaths() > max(before, 2) })
	out, err := p.logbraid("errors")
	t.Logf("deaths: %v, then %v; errors:\n%s", before, deaths(), out)
	if err != nil || !strings.Contains(out, "DATABASE_URL is not set") || !strings.Contains(out, "exit status 1") {
		t.Errorf("got the groups above and %v, want the worker's error and its death", err)
	}
}

// The guide's Go worker crashes in a container that is then deleted. No later worker drains its buffer.
func TestPanicOutlivesItsContainer(t *testing.T) {
	commands := needCompose(t)
	buildStubImages(t)
	p := newProject(t, newest(commands))
	p.makeOwnRepository(guide(t).With("build: pricer").Text + "    scale: 0\n")
	source := filepath.Join(t.TempDir(), "main.go")
	testutil.WriteFile(t, source, strings.Replace(goWorker(t), "time.Sleep(time.Second)", `go panic("no price"); time.Sleep(time.Hour)`, 1))
	testutil.Must(t, harness.Build(filepath.Join(p.dir, "pricer/worker"), source))
	p.write(map[string]string{"pricer/Dockerfile": goDockerfile(t)})
	p.shell(startOwnServices(t))
	p.awaitHealthy("collector", 1)

	_, err := p.try("run", "--rm", "-T", "worker")
	if err == nil || !strings.Contains(err.Error(), "exit status 2") || !strings.Contains(err.Error(), "panic: no price") {
		t.Fatalf("got %v, want the exit status and the output of a panic", err)
	}
	if left := p.containers("worker"); len(left) > 0 {
		t.Fatalf("got the containers %v, want none that could drain the buffer", left)
	}
	var out string
	harness.Until(t, "the worker's ending", func() bool {
		out, _ = p.logbraid("logs", "--json", "--app", "pricer", "--level", "error")
		return strings.Contains(out, "command failed")
	})
	records := slices.Collect(strings.Lines(out))
	hasStack := strings.Contains(records[0], "panic: no price") && strings.Contains(records[0], "main.go:")
	if len(records) != 2 || !hasStack || !strings.Contains(records[1], `"trial":1`) {
		t.Errorf("got\n%swant the panic with its stack, and then the ending with its task", out)
	}
}
