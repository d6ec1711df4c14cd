package embedded

import (
	"context"
	"slices"
	"sync"

	"github.com/logbraid/logbraid/internal/base/verdict"
	"github.com/logbraid/logbraid/internal/format/wire"
	"github.com/logbraid/logbraid/pkg/collector"
)

// leaderStats is what a standby has learned of its job from the leader.
type leaderStats struct {
	mu     sync.Mutex
	leader string          // the run of the first leader that answered
	before verdict.Verdict // that leader's findings at its first answer
	last   collector.Stats // the last answer
	closed bool            // the standby is, so it asks no more
}

type statsRequest struct {
	Job    string `json:"job"`
	Settle bool   `json:"settle,omitempty"` // the job is ending
}

func (m *Master) answerStats(ctx context.Context, q statsRequest) (collector.Stats, error) {
	m.leftovers.scanNow()
	if !q.Settle {
		return m.statsOf(q.Job), nil
	}
	err := m.collector.CatchUp(ctx)
	return m.statsOf(q.Job), err
}

// refresh gets the job's numbers from the leader.
func (m *Master) refresh(ctx context.Context, settle bool) error {
	var stats collector.Stats
	if err := m.askLeader(ctx, statsRoute, statsRequest{Job: m.job, Settle: settle}, &stats); err != nil {
		return err
	}
	m.standby.mu.Lock()
	defer m.standby.mu.Unlock()
	if m.standby.leader == "" {
		m.standby.leader, m.standby.before = stats.Run, stats.SinceStart
	}
	m.standby.last = stats
	return nil
}

// collectorStats are those of whoever leads. A standby's list only its own runs, and stay as they are after its Close.
func (m *Master) collectorStats() collector.Stats {
	if m.leads.Load() {
		return m.collector.Stats()
	}
	s := m.standby
	s.mu.Lock()
	closed := s.closed
	s.mu.Unlock()
	if !closed {
		_ = m.refresh(context.Background(), false) // between two leaders the last answer stands
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.last
}

// statsOf lists the runs of one job only: a directory of cron jobs knows thousands.
func (m *Master) statsOf(job string) collector.Stats {
	s := m.collector.Stats()
	s.Runs = slices.DeleteFunc(s.Runs, func(r collector.RunStats) bool { return wire.JobOf(r.Run) != job })
	return s
}
