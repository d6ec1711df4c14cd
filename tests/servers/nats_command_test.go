//go:build integration && unix

package servers

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/listing"
	"github.com/logbraid/logbraid/tests/lib/needs"
)

// inspection has everyday uses of the nats command, which the shipped roles must permit.
const inspection = `nats service ls
nats sub --raw --count 1 'logs.>'
nats stream ls
nats stream info LOGS
nats consumer ls LOGS
nats server check connection
nats server check jetstream
NATS_USER=system nats server ls
NATS_USER=system nats server check server --name logbraid
`

// Those commands and the listing of docs/guides/own-nats.md#the-nats-command, run with the real nats command.
func TestNATSCommand(t *testing.T) {
	needs.Program(t, "nats")
	t.Parallel()
	server := startRoles(t, "nats.conf")
	s := newDeployment(t, server, append(user("collector", collectorPassword), "LOGBRAID_DELIVERY=stream")...)
	awaitStderr(t, s.collector, "collecting")
	harness.Start(t, harness.Command{
		Name: "worker", Args: []string{harness.Program(t, "collector"), "exec", "--app", "etl", "--worker", "w1", "--buffer-dir", t.TempDir(),
			"--", "sh", "-c", "while echo tick; do sleep 0.1; done"},
		Env: append([]string{"LOGBRAID_NATS_URL=" + server.URL}, user("w1", w1Password)...),
	})

	page := listing.Read(t, "../../docs/guides/own-nats.md")
	script := "set -ex\n" + inspection + page.With("nats service req").Text
	cmd := exec.Command("bash", "-c", script)
	cmd.Env = append(os.Environ(), "HOME="+t.TempDir(), "NATS_URL="+server.URL, "NATS_USER=operator", "NATS_PASSWORD="+operatorPassword)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	for _, want := range []string{"│ logbraid │", `"delivery":"stream"`, `"msg":"tick"`, "│ LOGS │", "logbraid collector", "OK Connection", "OK JetStream"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("%q is missing in\n%s", want, out)
		}
	}
}
