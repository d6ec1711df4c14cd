package drain

import (
	"context"
	"errors"
	"fmt"
	"io"
	"text/tabwriter"

	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/ui/cli"
	"github.com/logbraid/logbraid/internal/worker/sender"
)

// exitError converts the outcome of a drain to the command's error. Damaged files take precedence over any other failure.
func exitError(ctx context.Context, r sender.Report, err error) error {
	damaged := len(r.Unreadable)
	for _, run := range r.Runs {
		if run.Damage != "" {
			damaged++
		}
	}
	if damaged > 0 {
		return &cli.Exit{Code: cli.Loss, Err: errors.Join(fmt.Errorf("%d buffer files were damaged and set aside; records may be missing", damaged), err)}
	}
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("interrupted; unacknowledged records stay for the next drain: %w", err)
	}
	return err
}

func show(w io.Writer, r sender.Report, asJSON bool) error {
	if asJSON {
		return cli.WriteJSON(w, r)
	}
	if len(r.Runs) == 0 && len(r.Unreadable) == 0 {
		_, err := fmt.Fprintf(w, "nothing to drain; %d files are in use\n", r.InUse)
		return err
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(t, "sent\tdropped\tlast\t  who")
	for _, run := range r.Runs {
		who := text.Printable(run.App) + "/" + text.Printable(run.Worker) + " " + run.Run
		if run.Crash != "" {
			who += ": " + text.Printable(run.Crash)
		}
		if run.PowerLoss {
			who += ": open during a reboot or power loss, so its last records may be missing"
		}
		if run.Damage != "" {
			who += ": damaged, set aside as " + text.Printable(run.SetAside)
		}
		fmt.Fprintf(t, "%d\t%d\t%d\t  %s\n", run.Sent, run.Dropped, run.Last, who)
	}
	if err := t.Flush(); err != nil {
		return err
	}
	for _, path := range r.Unreadable {
		if _, err := fmt.Fprintf(w, "not a readable buffer file, set aside: %s\n", text.Printable(path)); err != nil {
			return err
		}
	}
	return nil
}
