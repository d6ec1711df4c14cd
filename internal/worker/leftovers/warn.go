package leftovers

import (
	"context"
	"log/slog"

	"github.com/logbraid/logbraid/internal/worker/sender"
)

// claimWarning reports whether this worker is to warn of a buffer that stays behind. Only one does, or every task of every later
// job would.
func (d *Drainer) claimWarning(ctx context.Context, b sender.KeptBuffer) bool {
	if d.seenKept[b.Path] || !d.cfg.Diagnostics.Enabled(ctx, slog.LevelWarn) {
		return false
	}
	d.seenKept[b.Path] = true
	return b.ClaimWarning()
}

func (d *Drainer) warnOfOtherLogs(ctx context.Context, buffers []sender.KeptBuffer) {
	var unreported []sender.KeptBuffer
	for _, b := range buffers {
		if b.Records > 0 && d.claimWarning(ctx, b) {
			unreported = append(unreported, b)
		}
	}
	sender.WarnOfKept(d.cfg.Diagnostics, unreported)
}

// warnOfRefused is called at each attempt, which goes on because the server's permissions may change.
func (d *Drainer) warnOfRefused(ctx context.Context, b sender.RefusedBuffer) {
	if d.claimWarning(ctx, b.KeptBuffer) {
		b.Warn(d.cfg.Diagnostics)
	}
}
