//go:build linux

package compose

import (
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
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
		"pricer/Dockerfile": page.With(`CMD ["/worker"]`).Text,
	})
	p.shell(page.With("mod init").Text)
	p.shell(startOwnServices(t))
	p.awaitHealthy("collector", 1)

	deaths := func() float64 { return p.metric(regexp.QuoteMeta(`logbraid_worker_deaths_total{cause="died"}`)) }
	before := deaths()
	harness.Until(t, "the counter of LogbraidCrashLoop to rise", func() bool { return deaths() > max(before, 2) })
	out, err := p.logbraid("errors")
	t.Logf("deaths: %v, then %v; errors:\n%s", before, deaths(), out)
	if err != nil || !strings.Contains(out, "DATABASE_URL is not set") || !strings.Contains(out, "worker died") {
		t.Errorf("got the groups above and %v, want the worker's error and its death", err)
	}
}
