package embedded

import (
	"slices"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/internal/store/layout"
	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/collector"
)

// Job is the ID by which "logbraid jobs" lists this start, and "logbraid logs --job" selects its records.
func (m *Master) Job() string {
	if m.job == "" {
		return m.collector.Stats().Run
	}
	return m.job
}

// owns reports whether this master answers for a run. One that names no job, such as a worker's on another machine,
// belongs to the master that found the directory free.
func (m *Master) owns(run string) bool {
	if job := wire.JobOf(run); job != "" {
		return job == m.job
	}
	return m.standby == nil
}

func (m *Master) ownBuffers() []ring.Listed {
	return slices.DeleteFunc(m.buffers(""), func(b ring.Listed) bool { return !m.owns(b.Info.Identity.Run) })
}

// narrow leaves in s what concerns this master's job. Without Share that changes nothing, unless another job has used
// this master.
func (m *Master) narrow(s *Stats) {
	c := &s.Collector
	if m.job == "" && !slices.ContainsFunc(c.Runs, func(r collector.RunStats) bool {
		return !m.owns(r.Run) && (r.Active || r.Totals != s.Earlier[r.Run])
	}) {
		return
	}
	c.Runs = slices.DeleteFunc(slices.Clone(c.Runs), func(r collector.RunStats) bool {
		_, earlier := s.Earlier[r.Run]
		return !m.owns(r.Run) || m.job != "" && earlier || r.App == layout.OwnApp && r.Worker == ownName
	})
	c.Totals, c.Before = collector.Totals{}, collector.Totals{}
	var findings []verdict.Finding
	for _, r := range c.Runs {
		was, earlier := s.Earlier[r.Run]
		c.Totals = c.Totals.Add(r.Totals)
		c.Before = c.Before.Add(was)
		switch name := r.App + "/" + r.Worker; {
		case r.Ended || r.Active || earlier:
		case r.Vanished:
			findings = append(findings, verdict.Finding{Cause: verdict.Vanished, Count: 1, Detail: name})
		default:
			findings = append(findings, verdict.Finding{Cause: verdict.Unfinished, Count: 1, Detail: name})
		}
	}
	now, was := c.Totals, c.Before
	findings = append(findings,
		verdict.Finding{Cause: verdict.Lost, Count: less(now.Lost, was.Lost)},
		verdict.Finding{Cause: verdict.Dropped, Count: less(less(now.Dropped, now.Excess), less(was.Dropped, was.Excess))},
		verdict.Finding{Cause: verdict.Unseen, Count: less(now.Unseen, was.Unseen)})
	// What is left concerns the files, and so every job that was running.
	shared := c.SinceStart.Without(verdict.Lost, verdict.Dropped, verdict.Unseen, verdict.Vanished, verdict.Unfinished,
		verdict.Rejected, verdict.Undelivered, verdict.RelayKilled, verdict.PowerLoss)
	for _, f := range shared.Findings {
		if m.standby != nil && m.standby.leader == c.Run {
			f.Count = less(f.Count, m.standby.before.Count(f.Cause))
		}
		findings = append(findings, f)
	}
	c.SinceStart = verdict.Of(findings...)
}

func less(a, b uint64) uint64 { return a - min(a, b) }
