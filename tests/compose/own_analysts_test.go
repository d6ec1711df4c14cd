//go:build linux

package compose

import (
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The guide's analysts read as services, stop cleanly, and get what was logged while they were stopped.
func TestOwnAnalysts(t *testing.T) {
	const path = "../../docs/guides/consumers.md"
	page := listing.Read(t, path)
	command := func(begin string) string {
		m := regexp.MustCompile("`(" + begin + ".*?)`").FindStringSubmatch(testutil.ReadFile(t, path))
		if m == nil {
			t.Fatalf("the guide has no command that begins with %q", begin)
		}
		return m[1] + "\n"
	}
	rename := strings.NewReplacer("report", "analyst", "services:\n", "").Replace
	service := page.With("build: report").Text
	const warner = `  warner:
    extends: {file: logbraid/deploy/compose/base.yml, service: worker}
    build: warner
    depends_on: [collector]
`
	files := map[string]string{
		"report/main.go":     page.With("package main").Text,
		"report/Dockerfile":  page.With(`CMD ["/analyst"]`).Text,
		"analyst/main.py":    rename(page.With("import signal").Text),
		"analyst/Dockerfile": page.With("FROM python:").Text,
		"warner/Dockerfile":  wrapper(t),
	}
	module, _, _ := strings.Cut(guide(t).With("mod init").Text, "CGO_ENABLED")
	start := strings.ReplaceAll(module, "pricer", "report") + command("CGO_ENABLED") +
		rename(command("cp -r")) + command("docker build") + command("docker compose up")

	p := newPythonProject(t)
	p.makeOwnRepository(includeLine(t) + service + rename(service) + warner)
	p.write(files)
	p.shell(start)
	warn := func(msg string) {
		line := `{"level":"warn","msg":"` + msg + `"}`
		docker(t, "exec", p.containers("warner")[0], "logbraid", "exec", "--", "echo", line)
	}
	for _, name := range []string{"report", "analyst"} {
		harness.Until(t, name+" to print a warning", func() bool {
			warn("first")
			return strings.Contains(p.containerLogs(name), "trials first")
		})
		id := p.containers(name)[0]
		docker(t, "stop", "--time", "120", id)
		if code := docker(t, "inspect", "--format", "{{.State.ExitCode}}", id); code != "0" {
			t.Errorf("%s: got exit code %s, want 0:\n%s", name, code, p.containerLogs(name))
		}
		warn("without " + name)
		docker(t, "start", id)
		harness.Until(t, name+" to resume", func() bool {
			return strings.Contains(p.containerLogs(name), "trials without "+name)
		})
		t.Logf("%s:\n%s", name, p.containerLogs(name))
	}
}
