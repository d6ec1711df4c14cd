//go:build integration && linux

package compose

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A new repository gets the guide's listings, and logs from its service "worker".
func TestOwnRepository(t *testing.T) {
	commands := needCompose(t)
	buildStubImages(t)
	for version, command := range commands {
		t.Run(version, func(t *testing.T) {
			p := newProject(t, command)
			p.makeOwnRepository(guide(t).With("build: pricer").Text)
			p.write(map[string]string{"pricer/Dockerfile": wrapper(t)})
			p.shell(startOwnServices(t))
			p.awaitHealthy("collector", 1)
			harness.Until(t, "the worker's records", func() bool {
				out, _ := p.logbraid("logs", "--where", "app=pricer")
				return strings.Contains(out, "] pricing")
			})
			p.checkHardening("passwords", "nats", "collector")
			if out := p.do("logs", "worker"); !strings.Contains(out, "pricing") {
				t.Errorf("got the container's output %q, want the program's", out)
			}
			p.checkMemoryLimit()
			p.checkHandlerOptions()
		})
	}
}

// makeOwnRepository moves the project to a new directory that has logbraid as a subdirectory, and this Compose file.
// For Compose 1.29 it changes that file and adds a .env, as the guide says.
func (p *project) makeOwnRepository(composeFile string) {
	p.t.Helper()
	p.moveBelowRepository()
	files := map[string]string{"docker-compose.yml": composeFile}
	if strings.HasPrefix(p.do("version", "--short"), "1.") {
		files["docker-compose.yml"] = strings.TrimPrefix(composeFile, includeLine(p.t))
		files[".env"] = guide(p.t).With("COMPOSE_FILE=").Text
	}
	p.write(files)
}

// moveBelowRepository makes the project's files the subdirectory logbraid of an otherwise empty project.
func (p *project) moveBelowRepository() {
	p.t.Helper()
	repository := p.dir + "-repository"
	testutil.Must(p.t, os.Mkdir(repository, 0o755))
	testutil.Must(p.t, os.Rename(p.dir, filepath.Join(repository, "logbraid")))
	p.dir = repository
}

// checkMemoryLimit wants Go's limit in the collector to follow the container's, unless the user sets GOMEMLIMIT.
func (p *project) checkMemoryLimit() {
	p.t.Helper()
	const ballast = 32
	more := guide(p.t).With("mem_limit: 1g").Text
	p.shell(`[ ! -e .env ] || sed -i '/^COMPOSE_FILE=/s/$/:docker-compose.override.yml/' .env`) // only Compose 1.29 has that file
	for _, c := range []struct {
		override string
		wantMiB  int
	}{
		{"services: {collector: {}}\n", 512*4/5 + ballast},
		{more, 1024*4/5 + ballast},
		{more + "    environment: {GOMEMLIMIT: 900MiB}\n", 900},
	} {
		p.write(map[string]string{"docker-compose.override.yml": c.override})
		p.do("up", "--detach", "--no-deps", "collector")
		p.awaitHealthy("collector", 1)
		if got := int(p.metric("go_gc_gomemlimit_bytes") / (1 << 20)); got != c.wantMiB {
			p.t.Errorf("got a limit of %d MiB, want %d, with\n%s", got, c.wantMiB, c.override)
		}
	}
}

// metric returns one of the collector's metrics.
func (p *project) metric(name string) float64 {
	p.t.Helper()
	answer, err := http.Get("http://" + docker(p.t, "port", p.containers("collector")[0], "9464") + "/metrics")
	testutil.Must(p.t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	testutil.Must(p.t, err)
	m := regexp.MustCompile(`(?m)^` + name + ` (.*)`).FindSubmatch(text)
	if m == nil {
		p.t.Fatalf("got no metric %s in\n%s", name, text)
	}
	value, err := strconv.ParseFloat(string(m[1]), 64)
	testutil.Must(p.t, err)
	return value
}
