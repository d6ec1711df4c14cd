package commands

import (
	"github.com/spf13/cobra"

	"github.com/logbraid/logbraid/internal/config/settings"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/ui/drain"
	"github.com/logbraid/logbraid/internal/worker/sender"
)

func newDrainCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "drain DIR",
		Short: "Deliver what dead workers left in their buffer files",
		Long: `Drain sends the records that processes which are gone left in the buffer
directory DIR (LOGBRAID_BUFFER_DIR), or in all those of the master whose log
directory is DIR. It keeps their own run and numbers, and removes each file when all
of it is acknowledged: by a collector or, in stream delivery, by the stream.
Files of living processes are left alone. On a shared file system, a process of
another machine counts as alive for one minute after its last sign of life.

It waits for the NATS server and the collector. It may be interrupted, or killed,
and started again: what has arrived is not written twice.

With --at-end it does nothing until it gets SIGTERM, and drains then:
for a container that ends after the workers beside it, as a sidecar of Kubernetes.

Exit codes: 0 everything was delivered, 1 not everything, 2 usage or settings,
3 a file was damaged and records may be missing.`,
		Example: `  logbraid drain --nats-url nats://127.0.0.1:4222 /var/lib/etl/buffer`,
		Args:    cli.ExactArgs(1),
	}
	asJSON := addJSONFlag(c.Flags())
	atEnd := c.Flags().Bool("at-end", false, "drain on SIGTERM, not now; a second signal interrupts")
	cli.AddSettings(c.Flags(), new(sender.DrainConfig))
	c.RunE = func(c *cobra.Command, args []string) error {
		cfg, err := drain.Load(settings.Source{Flag: cli.Given(c.Flags())}, args[0])
		if err != nil {
			return err
		}
		return drain.Run(c.Context(), cfg, drain.Options{AtEnd: *atEnd, JSON: *asJSON, Out: c.OutOrStdout(), Err: c.ErrOrStderr()})
	}
	return c
}
