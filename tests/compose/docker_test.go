//go:build integration && linux

package compose

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/logbraid/logbraid/tests/lib/freeport"
	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// A project is one run of the shipped docker-compose.yml, under a name of its own, in a copy of what the images are built from.
type project struct {
	t       *testing.T
	name    string
	dir     string
	env     []string
	compose []string // docker-compose, or docker compose
	ledgers string
}

// composeCommands are the commands to test, by their version: docker-compose 1.29, as Debian has it, and the plugin of docker, v2.
func composeCommands(t *testing.T) map[string][]string {
	t.Helper()
	commands := [][]string{{"docker-compose"}, {"docker", "compose"}}
	all := map[string][]string{}
	for _, c := range commands {
		if out, err := execute("", nil, nil, append(c[:len(c):len(c)], "version", "--short")...); err == nil {
			all[strings.TrimPrefix(strings.TrimSpace(out), "v")] = c
		}
	}
	return all
}

// needCompose returns composeCommands. It skips the test outside the full run, and without Docker or Compose.
func needCompose(t *testing.T) map[string][]string {
	t.Helper()
	long.Full(t)
	if err := exec.Command("docker", "version").Run(); err != nil {
		t.Skipf("no Docker Engine answers here (docker version: %v)", err)
	}
	commands := composeCommands(t)
	if len(commands) == 0 {
		t.Skip("neither docker-compose nor the compose plugin of docker is installed")
	}
	return commands
}

func newest(commands map[string][]string) []string {
	return commands[slices.Max(slices.Collect(maps.Keys(commands)))]
}

// newProject prepares a project with free ports, and removes it at the end of the test.
func newProject(t *testing.T, compose []string) *project {
	t.Helper()
	p := &project{
		t:       t,
		name:    fmt.Sprintf("lbtest%08x", rand.Uint32()),
		dir:     buildContext(t),
		compose: compose,
		ledgers: t.TempDir(),
		env: []string{
			fmt.Sprintf("NATS_PORT=%d", freeport.Get(t)), fmt.Sprintf("METRICS_PORT=%d", freeport.Get(t)),
			oldBuilder, "COMPOSE_DOCKER_CLI_BUILD=0", "COMPOSE_HTTP_TIMEOUT=600",
		},
	}
	t.Cleanup(p.remove)
	return p
}

// write writes files, by their paths in the project's directory.
func (p *project) write(files map[string]string) {
	p.t.Helper()
	for name, text := range files {
		path := filepath.Join(p.dir, name)
		testutil.Must(p.t, os.MkdirAll(filepath.Dir(path), 0o755))
		testutil.WriteFile(p.t, path, text)
	}
}

// do runs a command of Compose and returns its standard output.
func (p *project) do(args ...string) string {
	p.t.Helper()
	begin := time.Now()
	out, err := p.try(args...)
	if err != nil {
		p.t.Fatalf("%v", err)
	}
	p.t.Logf("%s: %v", strings.Join(args, " "), time.Since(begin).Round(time.Second/10))
	return out
}

func (p *project) try(args ...string) (string, error) {
	all := append(append(append([]string{}, p.compose...), "--project-name", p.name), args...)
	return execute(p.dir, p.env, nil, all...)
}

// docker runs a command of docker and returns its standard output.
func docker(t *testing.T, args ...string) string {
	t.Helper()
	out, err := execute("", nil, nil, append([]string{"docker"}, args...)...)
	if err != nil {
		t.Fatalf("%v", err)
	}
	return strings.TrimSpace(out)
}

func execute(dir string, env []string, stdin io.Reader, command ...string) (string, error) {
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), env...)
	if stdin != nil {
		cmd.Stdin = stdin
	}
	var out, diagnostics bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &diagnostics
	if err := cmd.Run(); err != nil {
		text := out.String() + diagnostics.String()
		return out.String(), fmt.Errorf("%s: %w\n%s", strings.Join(command, " "), err, text[max(0, len(text)-4096):])
	}
	return out.String(), nil
}

// containers are the ids of a service's containers, running or not.
func (p *project) containers(service string) []string {
	p.t.Helper()
	return strings.Fields(docker(p.t, "ps", "-aq", "--filter", "label=com.docker.compose.project="+p.name, "--filter", "label=com.docker.compose.service="+service))
}

// containerLogs is all that the containers of some services have printed. (docker-compose logs takes its time for that much.)
func (p *project) containerLogs(services ...string) string {
	p.t.Helper()
	var all strings.Builder
	for _, s := range services {
		for _, id := range p.containers(s) {
			all.WriteString(containerLog(p.t, id))
		}
	}
	return all.String()
}

func containerLog(t *testing.T, id string) string {
	t.Helper()
	out, err := exec.Command("docker", "logs", id).CombinedOutput()
	if err != nil {
		t.Fatalf("docker logs: %v\n%.1000s", err, out)
	}
	return string(out)
}

// awaitHealthy waits until so many containers of a service run and are healthy.
func (p *project) awaitHealthy(service string, n int) {
	p.t.Helper()
	harness.Until(p.t, fmt.Sprintf("%d healthy containers of %s", n, service), func() bool {
		ids := strings.Fields(docker(p.t, "ps", "-q", "--filter", "health=healthy", "--filter", "label=com.docker.compose.project="+p.name, "--filter", "label=com.docker.compose.service="+service))
		return len(ids) == n
	})
}

// remove removes the project's containers, volumes and networks. Its images stay as a build cache; see claimImages.
func (p *project) remove() {
	if p.t.Failed() {
		if logs, err := p.try("logs", "--no-color", "--tail", "40"); err == nil {
			p.t.Logf("%s", logs)
		}
	}
	if _, err := p.try("--profile", "analyst", "--profile", "fourth", "--profile", "failover", "down", "--volumes", "--remove-orphans", "--timeout", "10"); err != nil {
		p.t.Errorf("%v", err)
	}
}
