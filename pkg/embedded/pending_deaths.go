package embedded

import (
	"context"
	"os"
	"slices"
	"time"
)

// This file decides when the end of a worker's run is logged, and when the reaper stops tracking the run. Two sources
// report an end, in either order, and either may be missing: the buffer file shows whether the publisher was closed,
// and Exited reports the exit status. A death waits for both, so that it gets one record. Unless a supervisor is known
// to report the exit, it waits only for exitReportTimeout.
//
// After each scan, a run is in the first of these states that applies:
//
//	state           condition                              action
//	runBuffered     its buffer file is still there         wait
//	runExited       its exit has been reported             log, then forget
//	runExitAwaited  a supervisor will report its exit      wait, even at Close: the next master finds its exit states
//	runDied         its publisher was left open            wait for exitReportTimeout or until Close, then log
//	runSettled      it was closed, or its death is logged  wait for closedRunTTL, then forget
//
// "Log" may write nothing, as after a clean or expected exit; see needsEndingRecord.
//
// A process that was dead at this master's start is logged without waiting for exitReportTimeout: see earlier_deaths.go.
//
// Logging moves a run from runDied to runSettled. If Exited is called after that, a second record has the exit status.

// runState is how much the reaper knows about the end of a run.
type runState int

const (
	runBuffered runState = iota
	runExited
	runExitAwaited
	runDied
	runSettled
)

// runAction is what the reaper does with a run after a scan.
type runAction int

const (
	actionWait   runAction = iota // keep the run for the next scan
	actionLog                     // log its ending
	actionForget                  // stop tracking it
)

// logDeaths logs each ending that is due, and forgets the runs that need nothing more. It stops at the first ending
// that cannot be logged; the next call retries. closing is true in the master's last call.
func (r *reaper) logDeaths(ctx context.Context, closing bool) error {
	for _, w := range slices.Clone(r.workers) {
		state := r.stateOf(w)
		switch nextAction(state, r.scannedAt.Sub(w.lastSeen), closing || r.earlier.includes(w)) {
		case actionWait:
		case actionForget:
			r.forget(w)
		case actionLog:
			if err := r.logEnding(ctx, w); err != nil {
				return err
			}
			r.markLogged(w)
			if state == runExited {
				r.forget(w)
			}
		}
	}
	r.earlier.report(r.master)
	return nil
}

// stateOf returns the state of a run after the last scan.
func (r *reaper) stateOf(w *workerRun) runState {
	_, awaited := r.awaitedExits[w.pid]
	switch {
	case r.hasBuffer(w):
		return runBuffered
	case w.exit != nil:
		return runExited
	case awaited:
		return runExitAwaited
	case w.hasUnloggedDeath():
		return runDied
	}
	return runSettled
}

// hasBuffer reports whether the run's buffer file is still there: its worker is running, or a drain has yet to deliver it.
func (r *reaper) hasBuffer(w *workerRun) bool {
	if w.drainState != nil || w.lastSeen.Before(r.scannedAt) {
		return false
	}
	if w.exit == nil {
		return true
	}
	_, err := os.Stat(w.bufferPath) // the worker may have removed it between the scan and its exit
	return err == nil
}

// nextAction returns the action for a run whose buffer file has been gone for goneFor. With noWait, no exit will be reported
// any more.
func nextAction(state runState, goneFor time.Duration, noWait bool) runAction {
	switch state {
	case runExited:
		return actionLog
	case runDied:
		if noWait || goneFor > exitReportTimeout {
			return actionLog
		}
	case runSettled:
		if goneFor > closedRunTTL {
			return actionForget
		}
	case runBuffered, runExitAwaited:
	}
	return actionWait
}

// markLogged records that the run's ending is in the log, and removes the files from which the next master would log it.
func (r *reaper) markLogged(w *workerRun) {
	// Remove the exit first: by itself it would become a second record, whereas the drain state is deduplicated.
	r.store.remove(w.exit)
	r.store.remove(w.drainState)
	w.deathLogged = true
	w.tasksLogged = true
}

// forget stops tracking a run.
func (r *reaper) forget(w *workerRun) {
	r.workers = slices.DeleteFunc(r.workers, func(other *workerRun) bool { return other == w })
}
