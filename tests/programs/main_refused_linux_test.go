//go:build integration

package programs

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
)

func TestMainNamesARefusedPassword(t *testing.T) {
	c := newCell(t, entry{launcher: "main", location: remoteLog})
	server := harness.StartServer(t, harness.ServerSpec{Args: []string{"--user", "etl", "--pass", "hunter1"}})
	c.env = append(c.env, "LOGBRAID_NATS_URL="+strings.Replace(server.URL, "://", "://etl:hunter2@", 1), "LOGBRAID_CLOSE_TIMEOUT=100ms")
	p := c.startScenario("refused")
	p.Wait()
	running, closing, _ := strings.Cut(p.Stderr(), " not delivered and stay")
	if !strings.Contains(running, refusedCredentials) || !strings.Contains(closing, refusedCredentials) {
		t.Errorf("got this on stderr, want %q in a warning and in the final error:\n%s", refusedCredentials, p.Stderr())
	}
	if strings.Contains(p.Stderr(), "hunter") {
		t.Errorf("stderr has the password:\n%s", p.Stderr())
	}
}
