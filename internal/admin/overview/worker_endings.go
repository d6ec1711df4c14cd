package overview

import (
	"cmp"

	"github.com/logbraid/logbraid/internal/codec/outcome"
)

// endingOf decodes a line. It ignores a job's exit status or signal, which the affected process's own record reports.
func endingOf(line []byte) outcome.Ending {
	e := outcome.OfLine(line)
	if e.Scope == outcome.Job && e.Failure != outcome.Died && e.Error == "" {
		return outcome.Ending{}
	}
	return e
}

// updatedFailure returns the failure of a run or worker after an ending, given its failure so far. A known cause takes
// precedence over "vanished".
func updatedFailure(e outcome.Ending, failure string) string {
	switch {
	case e.Scope == outcome.Child, e.Scope == outcome.Job: // the worker survives, or has only written the record
		return failure
	case e.Scope != outcome.Presence:
		return cmp.Or(e.Failure, failure)
	case failure == "", failure == outcome.Vanished:
		return e.Failure
	}
	return failure
}

// applyEnding applies a record of w that is at least a warning, or the collector's own.
func (a *Activity) applyEnding(w *worker, line []byte) {
	e := endingOf(line)
	if e.IsProcess() {
		if earlier, replaces := a.deaths.Add(e.Process, w); replaces {
			earlier.Errors--
			a.errors--
		}
	}
	if e.Worker != "" {
		w = a.findOrAddWorker(e.App, e.Worker)
	}
	if w.jobs.isLatest(a.jobs.jobOf(cmp.Or(e.Run, w.Run))) {
		w.Failure = updatedFailure(e, w.Failure)
	}
}
