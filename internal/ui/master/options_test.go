//go:build unix

package master

import (
	"strings"
	"testing"

	"github.com/logbraid/logbraid/tests/lib/harness"
	"github.com/logbraid/logbraid/tests/lib/long"
	"github.com/logbraid/logbraid/tests/lib/natsserver"
)

func TestUnusedServerGetsOneNotice(t *testing.T) {
	long.Costly(t)
	t.Parallel()
	const notice = "embedded: LOGBRAID_NATS_URL is not used: the log is written to logs\n"
	url := natsserver.Start(t, nil).ClientURL()
	for _, c := range []struct {
		variable, args string
		want           int
	}{
		{"LOGBRAID_NATS_URL", "-- echo hi", 1},
		{"LOGBRAID_NATS_URL", "--trials 1", 1},
		{"LOGBRAID_NATS_URL", "--json -- echo hi", 0},
		{"NATS_URL", "-- echo hi", 0},
	} {
		p := harness.Start(t, harness.Command{
			Name: "embedded", Dir: t.TempDir(),
			Args: append([]string{self(t)}, strings.Fields(c.args)...),
			Env:  append([]string{c.variable + "=" + url}, asProgram...),
		})
		p.WaitOK()
		if got := p.Stderr(); strings.Count(got, notice) != c.want || strings.Count(got, "not used") != c.want {
			t.Errorf("%s, %s: got stderr %q, want %d notices", c.variable, c.args, got, c.want)
		}
	}
}
