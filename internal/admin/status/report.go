// Package status carries a running collector's numbers to whoever asks for them: as
// JSON and as a table, over a Unix socket in the log directory (so that nothing
// needs to be configured to ask a collector on the same machine) and over HTTP.
package status

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/format/text"
	"github.com/logbraid/logbraid/internal/format/wire"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/pkg/collector"
)

// Report is what GET /stats answers: the collector's numbers.
type Report struct{ collector.Stats }

// NewReport puts the runs in order.
func NewReport(s collector.Stats) Report {
	r := Report{s}
	slices.SortFunc(r.Runs, func(a, b collector.RunStats) int {
		return cmp.Or(cmp.Compare(a.App, b.App), cmp.Compare(a.Worker, b.Worker), cmp.Compare(a.Run, b.Run))
	})
	return r
}

// Of returns what reports on a collector of this process.
func Of(c *collector.Collector) func() (r Report, ready bool) {
	return func() (Report, bool) { return NewReport(c.Stats()), true }
}

// Health is nil when the collector can do its work.
func (r Report) Health() error {
	switch {
	case r.Stalled != "":
		return errors.New("cannot commit: " + r.Stalled)
	case !r.Connected:
		return errors.New("not connected to NATS")
	case r.Stream != nil && r.Stream.Trouble != "":
		return errors.New("cannot read the stream: " + r.Stream.Trouble)
	case r.Blocked != "":
		return errors.New(r.Blocked)
	case r.Rejecting != "":
		return errors.New("rejecting the records of " + text.Printable(r.Rejecting))
	}
	return nil
}

// hung is how long the writer may take for one round. A slow disk takes seconds; only a new process helps one that hangs.
const hung = time.Minute

// Live is nil unless the process is to be started again. What is wrong outside of it, a server that is away or a full disk, does not count.
func (r Report) Live() error {
	if took := time.Since(r.Turned); took > hung {
		return fmt.Errorf("the writer has been stalled for %s", took.Round(time.Second))
	}
	return nil
}

const pairVerdict = `the failover pair's verdict, run "stats --nats-url URL" while both run, or "verify" with both directories`

// needsPartner reports whether the verdict has findings that the other log of a failover pair may explain.
func (r Report) needsPartner() bool {
	partial := r.Verdict.Count(verdict.Unseen) > 0 || r.Verdict.Count(verdict.Unfinished) > 0
	return r.Role != "" && partial
}

// Headline is the first line of the page and of top: health, then the verdict. ok means healthy and complete.
func (r Report) Headline() (text string, ok bool) {
	v := r.Verdict.With()
	holds := "The log is " + v.String()
	if v.State == verdict.Unknown {
		holds = "Completeness is " + v.String()
	}
	if !v.Complete() && r.SinceStart.Complete() && r.Logged > r.Before.Logged {
		holds += ". Nothing is missing since this start"
	}
	if r.needsPartner() {
		holds += ". For " + pairVerdict
	}
	switch err := r.Health(); {
	case err != nil && v.Complete():
		return "Records are not arriving: " + err.Error(), false
	case err != nil:
		return "Records are not arriving: " + err.Error() + ". " + holds, false
	case r.Role == collector.RoleStandby:
		return "Standing by for another collector. " + holds, v.Without(verdict.Unseen, verdict.Unfinished).Complete()
	case r.Partitions != nil && len(r.Partitions.Untaken) > 0:
		return "No collector takes partitions " + wire.Ranges(r.Partitions.Untaken) + ". " + holds, false
	case r.Active == 0 && v.Count(verdict.Unfinished) == 0:
		return "No worker is connected. " + holds, v.Complete()
	case !v.Complete():
		return holds, false
	case v.Accepted != nil:
		return "Every record is arriving. " + holds, true
	}
	return "Every record is arriving", true
}

// Workers sums the runs of each worker, in the order of Runs.
func (r Report) Workers() []collector.RunStats {
	var workers []collector.RunStats
	for _, run := range r.Runs {
		n := len(workers) - 1
		if n < 0 || workers[n].App != run.App || workers[n].Worker != run.Worker {
			workers = append(workers, collector.RunStats{App: run.App, Worker: run.Worker, Ended: true})
			n++
		}
		w := &workers[n]
		w.Totals = w.Totals.Add(run.Totals)
		w.Vanished = w.Vanished || run.Vanished
		w.Ended = w.Ended && run.Ended
		if !run.Ended {
			w.Full = max(w.Full, run.Full)
		}
	}
	return workers
}
