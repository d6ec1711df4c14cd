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
		Long: `Drain sends the records that dead processes left in the buffer directory DIR
(LOGBRAID_BUFFER_DIR). If DIR is a master's log directory, it drains all buffer
directories of that master. Records keep their run and sequence numbers. A file is
removed once it is fully acknowledged, by a collector or, in stream delivery, by
the stream. Files of running processes are skipped. On a shared file system, a
process on another machine counts as running for a minute after its last heartbeat.

It waits for the NATS server and the collector. It is safe to interrupt or kill
it and run it again: no record is written twice.

With --at-end it waits for SIGTERM and then drains. Use that in a container that
stops after the workers, such as a Kubernetes sidecar.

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
