package embedded

import (
	"slices"

	"github.com/logbraid/logbraid/internal/store/ring"
	"github.com/logbraid/logbraid/pkg/collector"
)

// Job returns the ID by which "logbraid jobs" lists this start, and "logbraid logs --job" selects its records. It is ""
// if [Main] sends to another server: the job is then the collector's.
func (m *Master) Job() string {
	switch {
	case m.job != "" || m.remote != nil:
		return m.job
	case m.outer != nil:
		return m.outerJob()
	}
	return m.collector.Stats().Run
}

// asJob describes this master's job to a collector.
func (m *Master) asJob() collector.Job {
	if m.standby != nil && m.job != "" {
		return collector.Job{ID: m.job, Joined: m.began}
	}
	return collector.Job{ID: m.job, Earlier: m.earlier}
}

// ownBuffers are those of this job's workers.
func (m *Master) ownBuffers() []ring.Listed {
	if m.remote != nil { // the directory may have other programs' too
		return slices.DeleteFunc(m.buffers(""), func(b ring.Listed) bool { return b.Info.Identity.App != m.cfg.App })
	}
	job := m.asJob()
	return slices.DeleteFunc(m.buffers(""), func(b ring.Listed) bool { return !job.Owns(b.Info.Identity) })
}
