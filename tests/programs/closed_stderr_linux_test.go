//go:build integration

package programs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/pkg/publisher"
	"github.com/logbraid/logbraid/tests/lib/harness"
)

func init() { roles["unread output"] = unreadOutputRole }

// unreadOutputRole runs a program whose standard output and error have no reader, as after "2>&1 | head". Its last step
// is to fail, so exit code 1 shows that it got there.
func unreadOutputRole(r *harness.Role) error {
	var kind string
	reader, writer, err := os.Pipe()
	if err := errors.Join(err, r.Spec(&kind)); err != nil {
		return err
	}
	if err := errors.Join(reader.Close(), unix.Dup2(int(writer.Fd()), 1), unix.Dup2(int(writer.Fd()), 2)); err != nil {
		return err
	}
	work := func() error {
		publisher.Warn("slow query")
		if kind == "master that prints" {
			fmt.Println("its own")
		}
		return errors.Join(errors.New("no table"), os.WriteFile("finished", nil, 0o600))
	}
	if kind == "worker" {
		publisher.Main(func(context.Context, *publisher.Publisher) error { return work() })
	}
	embedded.Main(func(context.Context, *embedded.Master) error { return work() })
	return nil
}

func TestOnlyAProgramsOwnPrintsRaiseSIGPIPE(t *testing.T) {
	t.Parallel()
	outage := []string{"LOGBRAID_CLOSE_TIMEOUT=100ms", "LOGBRAID_DIAGNOSTICS=debug"}
	for name, c := range map[string]struct {
		kind     string
		env      []string
		isOutage bool
		isKilled bool
	}{
		"console":                {kind: "master"},
		"console on stdout":      {kind: "master", env: []string{"LOGBRAID_HANDLERS=console://stdout"}},
		"error without console":  {kind: "master", env: []string{"LOGBRAID_HANDLERS=json://app.jsonl"}},
		"diagnostics":            {kind: "master", env: []string{"LOGBRAID_DIAGNOSTICS=debug"}},
		"master in an outage":    {kind: "master", env: outage, isOutage: true},
		"worker in an outage":    {kind: "worker", env: append(outage, "LOGBRAID_BUFFER_DIR=none"), isOutage: true},
		"a print":                {kind: "master that prints", isKilled: true},
		"a logger without a log": {kind: "worker", isKilled: true},
	} {
		t.Run(name, func(t *testing.T) {
			j := newJob(t, c.env...)
			if c.isOutage {
				server := harness.StartServer(t, harness.ServerSpec{})
				server.Kill()
				j.env = append(j.env, "LOGBRAID_NATS_URL="+server.URL, "XDG_STATE_HOME="+j.dir)
			}
			p := harness.Start(t, harness.Command{Role: "unread output", Spec: c.kind, Dir: j.dir, Env: j.env})
			code := p.Wait()
			j.equal("killed by SIGPIPE", p.ProcessState().Sys().(syscall.WaitStatus).Signal() == syscall.SIGPIPE, c.isKilled)
			j.equal("finished with exit code 1", code == 1 && j.exists("finished"), !c.isKilled)
		})
	}
}
