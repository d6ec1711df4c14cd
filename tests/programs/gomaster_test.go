//go:build unix

package programs

import (
	"context"
	"os/signal"
	"syscall"

	"github.com/logbraid/logbraid/pkg/embedded"
	"github.com/logbraid/logbraid/tests/harness"
)

// playGoMaster is a master as the README shows it. It runs the command of its spec, which SIGTERM stops by its context.
func playGoMaster(r *harness.Role) error {
	var command []string
	if err := r.Spec(&command); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	m, err := embedded.FromEnv(ctx)
	if err != nil {
		return err
	}
	defer m.Close(ctx)
	cmd := m.Command(ctx, "w1", command[0], command[1:]...)
	if _, err := cmd.StdinPipe(); err != nil { // it ends with this process
		return err
	}
	return cmd.Run()
}
