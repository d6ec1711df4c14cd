package sender

import (
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/store/ring"
)

// MsgPrintingUndelivered precedes the records that a last holder prints; see [IsLastHolderFromEnv].
const MsgPrintingUndelivered = "printing undelivered records, since their buffer may be deleted with its container"

// JobBuffers selects the buffer files that the processes of a job have left.
type JobBuffers struct {
	Dir   string
	Since time.Time // the job's start
	Shown []string  // runs whose records are on the console already
}

// Print writes their pending records to w, oldest file first. It returns how many records are pending, including the shown ones.
func (j JobBuffers) Print(w io.Writer, log *slog.Logger) (pending uint64) {
	files := ring.ListReadable([]string{j.Dir}, "")
	slices.SortStableFunc(files, func(a, b ring.FileStatus) int { return a.Info.Created.Compare(b.Info.Created) })
	for _, b := range files {
		if b.Info.Created.Before(j.Since) || b.Stats.Pending == 0 {
			continue
		}
		if slices.Contains(j.Shown, b.Info.Identity.Run) || printLeftover(b.Path, w, log, MsgPrintingUndelivered) {
			pending += b.Stats.Pending
		}
	}
	return pending
}
