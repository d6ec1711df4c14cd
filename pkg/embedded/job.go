package embedded

import (
	"slices"

	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/collector"
)

// Job returns the ID by which "logbraid jobs" lists this start, and "logbraid logs --job" selects its records.
func (m *Master) Job() string {
	if m.job == "" {
		return m.collector.Stats().Run
	}
	return m.job
}

// asJob describes this master's job to a collector.
func (m *Master) asJob() collector.Job {
	if m.standby != nil {
		return collector.Job{ID: m.job, Joined: m.began}
	}
	return collector.Job{ID: m.job, Earlier: m.earlier}
}

// ownBuffers are those of this job's workers.
func (m *Master) ownBuffers() []ring.Listed {
	job := m.asJob()
	return slices.DeleteFunc(m.buffers(""), func(b ring.Listed) bool { return !job.Owns(b.Info.Identity) })
}
