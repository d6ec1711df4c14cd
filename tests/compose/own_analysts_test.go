//go:build integration && linux

package compose

import (
	"regexp"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/testutil"
)

// The guide's analyst reads as a service, stops cleanly, and gets what was logged while it was stopped.
func TestOwnAnalyst(t *testing.T) {
	const path = "../../docs/guides/consumers.md"
	page := listing.Read(t, path)
	command := func(begin string) string {
		m := regexp.MustCompile("`(" + begin + ".*?)`").FindStringSubmatch(testutil.ReadFile(t, path))
		if m == nil {
			t.Fatalf("the guide has no command that begins with %q", begin)
		}
		return m[1] + "\n"
	}
	service := page.With("build: report").Text
	const warner = `  warner:
    extends: {file: logbraid/deploy/compose/base.yml, service: worker}
    build: warner
    depends_on: [collector]
`
	p := newPythonProject(t)
	p.makeOwnRepository(includeLine(t) + service + warner)
	p.write(map[string]string{
		"report/main.py":    page.With("import signal").Text,
		"report/Dockerfile": page.With("FROM python:").Text,
		"warner/Dockerfile": wrapper(t),
	})
	p.shell(command("cp -r") + command("docker build") + command("docker compose up"))
	warn := func(msg string) {
		line := `{"level":"warn","msg":"` + msg + `"}`
		docker(t, "exec", p.containers("warner")[0], "logbraid", "exec", "--", "echo", line)
	}
	harness.Until(t, "the analyst to print a warning", func() bool {
		warn("first")
		return strings.Contains(p.containerLogs("report"), "trials first")
	})
	id := p.containers("report")[0]
	docker(t, "stop", "--time", "120", id)
	if code := docker(t, "inspect", "--format", "{{.State.ExitCode}}", id); code != "0" {
		t.Errorf("got exit code %s, want 0:\n%s", code, p.containerLogs("report"))
	}
	warn("meanwhile")
	docker(t, "start", id)
	harness.Until(t, "the analyst to resume", func() bool { return strings.Contains(p.containerLogs("report"), "trials meanwhile") })
}
