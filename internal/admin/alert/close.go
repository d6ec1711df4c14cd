package alert

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/guard"
	typed "github.com/logbraid/logbraid/internal/base/program"
	"github.com/logbraid/logbraid/internal/handler/export"
)

// Close delays the end of a job, so it cannot wait for the schedule. It has limits of its own.
const (
	closeTimeout     = export.CloseIdleTimeout // how long Close reads, and then how long it waits for each message
	maxCloseAttempts = 5                       // send attempts in Close; more messages at once would flood a channel

	closeRetryDelay   = time.Second     // before Close retries a failed send
	closeRetryTimeout = 2 * time.Second // for that attempt
)

// Close sends the pending alerts, because a job often ends right after its error. Call it after the collector's Close.
// Alerts that cannot be sent now are sent by the next start.
func (a *Alerter) Close() {
	close(a.stop)
	a.running.Wait()
	_ = guard.Run(func() { // the state is saved before each message
		a.flush()
		if a.tail != nil {
			a.serveOthers()
		}
	})
}

// flush reads the rest of the log, sends what is due, and releases the locks.
func (a *Alerter) flush() {
	defer func() {
		if a.release != nil {
			a.release()
		}
	}()
	a.outages.observe(a.LastOutage)
	err := a.groupNewRecords(closeTimeout)
	a.logReadError(err)
	if err == nil && !a.outages.mayHaveBacklog(time.Now()) { // a job may be too short for tick to get here
		a.heardUntil = time.Now()
	}
	if err := a.sendOutages(closeTimeout); err != nil {
		a.logSendError(err, false)
	}
	lastLine := ""
	if errors.Is(err, context.DeadlineExceeded) {
		lastLine = typed.RewriteCommands(`timed out reading the end of the log; see "logbraid errors"`)
	}
	if a.tail == nil {
		return
	}
	defer a.tail.Close()
	a.sendRemaining(lastLine)
	a.save("")
	if n := len(slices.Concat(a.pendingGroups()...)); n > 0 {
		a.Diagnostics.Warn("alerts are pending; the next start on this log directory sends them", "unsent", n)
	}
}

// sendRemaining sends messages until no group is pending, or it gives up. The first that arrives ends with lastLine.
func (a *Alerter) sendRemaining(lastLine string) {
	timeout := closeTimeout
	retried := false
	for attempt := 1; attempt <= maxCloseAttempts; attempt++ {
		if a.throttledBeyondClose() {
			return
		}
		if lastLine == "" && len(a.pendingGroups()) == 0 {
			return
		}
		time.Sleep(time.Until(a.schedule.throttledUntil))
		err := a.sendPending(timeout, lastLine)
		switch nextCloseStep(err, attempt, retried) {
		case sendNext:
			timeout = closeTimeout
			lastLine = ""
		case retryAfterThrottle:
			a.logSendError(err, true)
		case retryOnce:
			a.logSendError(err, true)
			timeout = closeRetryTimeout
			retried = true
			time.Sleep(closeRetryDelay)
		case giveUp:
			a.logSendError(err, false)
			return
		}
	}
}

// A closeStep is what Close does after an attempt to send.
type closeStep int

const (
	sendNext           closeStep = iota // go on with the groups that did not fit into the message
	retryAfterThrottle                  // wait for the webhook's Retry-After, unless that is longer than closeTimeout
	retryOnce                           // retry soon, with a short timeout; only once in a Close
	giveUp                              // leave the pending groups to the next start
)

// nextCloseStep decides on the result of an attempt, counted from 1. retried is whether retryOnce has been used.
func nextCloseStep(sendErr error, attempt int, retried bool) closeStep {
	switch {
	case sendErr == nil:
		return sendNext
	case attempt == maxCloseAttempts:
		return giveUp
	case export.RetryAfter(sendErr) > 0:
		return retryAfterThrottle
	case !retried:
		return retryOnce
	}
	return giveUp
}

// throttledBeyondClose reports whether the webhook has asked for a longer pause than Close would wait.
func (a *Alerter) throttledBeyondClose() bool {
	return time.Until(a.schedule.throttledUntil) > closeTimeout
}
