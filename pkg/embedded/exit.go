package embedded

import (
	"context"
	"errors"
	"time"

	"github.com/logbraid/logbraid/internal/base/awake"
)

// endJobAtExit writes the job's end for a process that exits through logrus. status is nil if it is unknown.
//
// The master is not closed, because exit handlers may still log or stop workers. So a leader leaves the record in a
// buffer file, as a standby does. The next start delivers it if this process cannot.
func (m *Master) endJobAtExit(status *int) {
	m.exitOnce.Do(func() {
		if m.isClosing() {
			return
		}
		if status != nil {
			m.setJobExitStatus(*status)
		}
		m.flushBriefly() // the end follows the job's other records
		if err := errors.Join(m.ensureLeaderEndBuffer(), m.jobBoundaries.writeEndToBuffer()); err != nil {
			m.cfg.Diagnostics.Warn("the end of this job will not be in the log", "error", err)
		}
	})
	if !m.isClosing() {
		m.flushBriefly()
	}
}

// ensureLeaderEndBuffer gives a master that runs the collector a buffer file for its job's end.
func (m *Master) ensureLeaderEndBuffer() (err error) {
	if m.mode().collector() == nil {
		return nil
	}
	id := m.mode().jobID()
	j := m.jobBoundaries
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.buffer == nil {
		j.buffer, err = m.createJobBuffer(id)
	}
	return err
}

// flushBriefly waits for the buffer files of the job as long as a log call waits for an error. It times out once.
func (m *Master) flushBriefly() {
	if m.flushStalled.Load() {
		return
	}
	ctx, cancel := awake.WithTimeout(context.Background(), m.errorFlushTimeout)
	defer cancel()
	_ = m.mode().flush(ctx) // the rest stays in those files
	// A drained file is removed after the end of its run, without which the verdict is unknown.
	for ctx.Err() == nil && m.mode().collector() != nil && m.hasJobRecordBuffers() {
		time.Sleep(pollEvery)
	}
	_ = m.mode().catchUp(ctx)
	if ctx.Err() != nil {
		m.flushStalled.Store(true)
	}
}

// hasJobRecordBuffers reports whether a record of this job waits to be drained.
func (m *Master) hasJobRecordBuffers() bool {
	for _, b := range listJobRecordBuffers(m.stateDir.bufferDirs, m.mode().jobID()) {
		if b.Stats.Sealed {
			return true
		}
	}
	return false
}
