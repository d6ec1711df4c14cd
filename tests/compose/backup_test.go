//go:build integration && linux

package compose

import (
	"strings"
	"testing"
)

// The guide's backup is restored into an empty volume, and the collector continues it.
func TestBackupAndRestore(t *testing.T) {
	p := newProject(t, newest(needCompose(t)))
	buildStubImages(t)
	p.write(map[string]string{".env": "WORKERS=1\nTRIALS_PAUSE=5ms\nKEEP=30d 1GiB\n"})
	inCollector := func(args ...string) string {
		return p.do(append([]string{"exec", "-T", "collector", "logbraid"}, args...)...)
	}
	p.do("up", "--build", "--detach")
	p.awaitHealthy("collector", 1)
	p.awaitProgress(1)
	p.do("stop", "worker")
	p.awaitEndOfAllRuns(1)
	if stats := inCollector("stats"); !strings.Contains(stats, "limit 30d 1GiB, oldest record") {
		t.Errorf("got no limit from .env in:\n%s", stats)
	}
	before := inCollector("logs", "--app", "trials")

	p.shell(guide(t).With(">logs.tar").Text)
	p.shell(strings.ReplaceAll(guide(t).With("<logs.tar").Text, "myproject", p.name))
	p.awaitHealthy("collector", 1)
	p.awaitProgress(1)
	if after := inCollector("logs", "--app", "trials"); before == "" || !strings.HasPrefix(after, before) {
		t.Errorf("got the records\n%.2000s\nwant them to begin with\n%.2000s", after, before)
	}
	inCollector("verify") // exits with 3 unless complete
}
