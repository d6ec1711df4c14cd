package embedded

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/admin/status"
	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/pkg/collector"
	"github.com/logbraid/logbraid/pkg/record"
)

// statsTimeout is how long Master.Stats waits for a leader that has answered so far.
const statsTimeout = time.Second

// leaderStats is what a standby has learned of its job from the leader.
type leaderStats struct {
	mu      sync.Mutex
	last    collector.Stats // the last answer
	asked   time.Time       // when the newest of the finished requests began
	err     error           // of that request
	final   bool            // that request was one of Close, after the job's records were delivered
	probing bool            // a request to a leader that has timed out is under way
	closed  bool            // the standby is, so it asks no more
}

type statsRequest struct {
	Job    string    `json:"job"`
	Joined time.Time `json:"joined,omitzero"`  // zero from a standby of release 0.4.0, which subtracts earlier findings itself
	Settle bool      `json:"settle,omitempty"` // the job is ending
}

type statsAnswer struct {
	collector.Stats
	OfJob bool `json:"of_job"` // false from a leader of release 0.4.0, whose totals and SinceStart cover all jobs
}

func (m *Master) answerStats(ctx context.Context, q statsRequest) (answer statsAnswer, err error) {
	m.reaper.scanNow()
	if q.Settle {
		err = m.collector.CatchUp(ctx)
	}
	if q.Job == m.job { // a nested master
		return statsAnswer{m.collector.JobStats(m.asJob()), true}, err
	}
	if q.Joined.IsZero() {
		return statsAnswer{m.statsOf(q.Job), true}, err
	}
	return statsAnswer{m.collector.JobStats(collector.Job{ID: q.Job, Joined: q.Joined}), true}, err
}

// statsOf is for a standby that does not send the time of its start.
func (m *Master) statsOf(job string) collector.Stats {
	return m.collector.JobStats(collector.Job{ID: job, Joined: m.began})
}

// refresh gets the job's numbers from the leader. Between two leaders the last answer stays.
func (m *Master) refresh(ctx context.Context, settle bool) error {
	asked, final := time.Now(), settle && m.isClosing()
	var answer statsAnswer
	err := m.askLeader(ctx, statsRoute, statsRequest{Job: m.job, Joined: m.began, Settle: settle}, &answer)
	if err == nil && !answer.OfJob {
		limitToJob(&answer.Stats, m.asJob())
	}
	s := m.standby
	s.mu.Lock()
	defer s.mu.Unlock()
	outdated := !final && (s.final || asked.Before(s.asked))
	if s.closed || outdated {
		return err
	}
	s.asked, s.err, s.final = asked, err, final
	if err == nil {
		s.last = answer.Stats
	}
	return err
}

// limitToJob does what it can for the answer of an older leader. That names neither the run nor the time of an incident.
func limitToJob(s *collector.Stats, job collector.Job) {
	s.Runs = slices.DeleteFunc(s.Runs, func(r collector.RunStats) bool {
		return !job.Owns(record.Identity{App: r.App, Worker: r.Worker, Run: r.Run})
	})
	s.Totals, s.Before = collector.Totals{}, collector.Totals{}
	findings := slices.DeleteFunc(s.SinceStart.Findings, func(f verdict.Finding) bool { return !f.Cause.OfDirectory() })
	for _, r := range s.Runs {
		s.Totals = s.Totals.Add(r.Totals)
		findings = append(findings, verdict.Join(status.Share(r)).Findings()...)
	}
	s.SinceStart = verdict.OfUnordered(findings)
}

// jobStats are this job's numbers from the current leader. A standby's stay as they are after its Close.
func (m *Master) jobStats() (stats collector.Stats, unconfirmed bool) {
	if m.leads.Load() {
		return m.collector.JobStats(m.asJob()), false
	}
	if m.remote != nil {
		return m.remote.stats(), true
	}
	m.askForStats()
	s := m.standby
	s.mu.Lock()
	defer s.mu.Unlock()
	closedEarly := s.closed && !s.final
	stats, unconfirmed = s.last, s.err != nil || s.asked.IsZero() || closedEarly
	if unconfirmed {
		silent := verdict.Finding{Cause: verdict.Unproven, Count: 1, Detail: "the master of the log directory has not confirmed this job's records"}
		stats.Verdict, stats.SinceStart = stats.Verdict.With(), verdict.Of(stats.SinceStart.Findings...).With(silent)
	}
	return stats, unconfirmed
}

// askForStats refreshes the numbers. It does not wait for a leader whose last answer has timed out.
func (m *Master) askForStats() {
	s := m.standby
	s.mu.Lock()
	skip, silent := s.closed || s.final || s.probing, errors.Is(s.err, context.DeadlineExceeded)
	s.probing = s.probing || !skip && silent
	s.mu.Unlock()
	switch {
	case skip:
	case silent:
		go func() {
			_ = m.refresh(context.Background(), false)
			s.mu.Lock()
			s.probing = false
			s.mu.Unlock()
		}()
	default:
		ctx, cancel := context.WithTimeout(context.Background(), statsTimeout)
		defer cancel()
		_ = m.refresh(ctx, false)
	}
}

// collectorStats list at least the runs of this job's buffers. They ask no leader.
func (m *Master) collectorStats() collector.Stats {
	if m.leads.Load() {
		return m.collector.Stats()
	}
	m.standby.mu.Lock()
	defer m.standby.mu.Unlock()
	return m.standby.last
}
