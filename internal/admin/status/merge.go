package status

import (
	"cmp"
	"strings"

	"github.com/logbraid/logbraid/internal/admin/verdict"
	"github.com/logbraid/logbraid/pkg/collector"
)

// Merge combines the reports of several collectors into one. A run that moved between them, or that several of them
// write, appears once. The result is healthy only if all are.
func Merge(reports []Report) Report {
	if len(reports) == 0 {
		return Report{}
	}
	if len(reports) == 1 {
		return reports[0]
	}
	first := reports[0]
	all := collector.Stats{Version: first.Version, Delivery: first.Delivery, Started: first.Started, Turned: first.Turned, Connected: true}
	var dirs []string
	var whole, since []verdict.Finding
	for _, r := range reports {
		dirs = append(dirs, r.Dir)
		addCounts(&all, r.Stats)
		whole, since = append(whole, r.Stats.Verdict.With().Findings...), append(since, r.SinceStart.With().Findings...)
	}
	all.Dir = strings.Join(dirs, ", ")
	all.Verdict, all.SinceStart = verdict.Of(whole...), verdict.Of(since...)
	return NewReport(all)
}

func addCounts(all *collector.Stats, s collector.Stats) {
	if s.Started.Before(all.Started) {
		all.Started = s.Started
	}
	if s.Turned.Before(all.Turned) {
		all.Turned = s.Turned
	}
	all.Connected, all.Stalled = all.Connected && s.Connected, cmp.Or(all.Stalled, s.Stalled)
	all.Runs, all.Handlers = append(all.Runs, s.Runs...), append(all.Handlers, s.Handlers...)
	addTotals(&all.Totals, s.Totals)
	addTotals(&all.Before, s.Before)
	all.Active += s.Active
	all.Batches += s.Batches
	all.Bytes += s.Bytes
	all.Commits += s.Commits
	all.Duplicates += s.Duplicates
	all.Wanted += s.Wanted
	all.Foreign += s.Foreign
	all.Rejected += s.Rejected
	all.Own += s.Own
	all.Failures += s.Failures
	all.Queued += s.Queued
	all.QueuedBytes += s.QueuedBytes
	all.Discarded += s.Discarded
	all.ForeignLost += s.ForeignLost
	all.Delays.Seconds += s.Delays.Seconds
	for i, n := range s.Delays.Records {
		all.Delays.Records[i] += n
	}
}

func addTotals(sum *collector.Totals, t collector.Totals) {
	sum.Logged += t.Logged
	sum.Written += t.Written
	sum.Dropped += t.Dropped
	sum.Lost += t.Lost
	sum.Unseen += t.Unseen
	sum.Excess += t.Excess
}
