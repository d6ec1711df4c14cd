package alert

import (
	"context"
	"time"

	"github.com/logbraid/logbraid/internal/base/awake"
	"github.com/logbraid/logbraid/internal/base/guard"
)

const sendTimeout = 10 * time.Second // per attempt

// run is the only goroutine that sends, until Close.
func (a *Alerter) run() {
	defer a.disk.wait()
	for {
		_ = guard.Run(a.tick)
		select {
		case <-a.stop:
			return
		case <-time.After(time.Second):
		}
	}
}

// A queue is the alerts that share messages, and the schedule of those messages.
type queue struct {
	*schedule
	dueLines func() []line
}

// queues returns the queues of a running Alerter. Outages have their own, so that they never wait for the minute after another
// message, nor make an error wait. They are also all that is known without the disk.
func (a *Alerter) queues(hasDisk bool) []queue {
	outages := queue{&a.outageSchedule, a.watcher.outages.dueLines}
	if !hasDisk {
		return []queue{outages}
	}
	return []queue{outages, {&a.schedule, a.watcher.dueLinesOfLog}}
}

// allAlerts is the queue of Close, which sends as few messages as it can.
func (a *Alerter) allAlerts() queue { return queue{&a.schedule, a.watcher.dueLines} }

// tick reads the log, schedules or sends a message if an alert is due, and pings.
func (a *Alerter) tick() {
	a.watcher.observeOutages()
	hasDisk := a.disk.isIdle() && a.disk.do(a.watcher.catchUp)
	isAnyDue := false
	for _, q := range a.queues(hasDisk) {
		isDue := len(q.dueLines()) > 0
		isAnyDue = isAnyDue || isDue
		switch now := time.Now(); q.phaseAt(now) {
		case phaseIdle:
			if isDue {
				q.sendAt = now.Add(groupWait)
				a.explainSchedule(q)
			}
		case phaseDue:
			if err := a.sendDue(q, sendTimeout); err != nil {
				a.logSendError(err, true)
			}
			return // the next tick knows what is still due
		}
	}
	isStuck := isAnyDue && a.mayBeStuck()
	if hasDisk && a.watcher.isListening && !isStuck {
		a.pinger.pingIfDue()
	}
}

// mayBeStuck reports whether a due alert may never be sent. A process that is killed soon after each start sends none, without a failure.
func (a *Alerter) mayBeStuck() bool {
	status := a.Status()
	return status.Failing() || status.Sent == 0 && !a.pinger.hasPinged()
}

// sendDue sends one message with the due alerts of a queue that fit, unless there is none.
//
// They count as sent only afterwards, so a kill cannot lose an alert. The attempt is saved beforehand, which bounds the repeats.
func (a *Alerter) sendDue(q queue, timeout time.Duration) error {
	q.sendAt = time.Time{}
	hasDisk := a.disk.isIdle()
	if hasDisk {
		a.watcher.dropInterrupted()
	}
	due := q.dueLines()
	m, lines := a.compose(due)
	if len(lines) == 0 {
		return nil
	}
	if hasDisk {
		a.disk.do(func() { a.watcher.saveAttempt(lines) })
	}
	ctx, cancel := awake.WithTimeout(context.Background(), timeout)
	defer cancel()
	err := a.send(ctx, m)
	q.noteAttempt(err)
	a.noteStatus(err)
	a.explainSend(lines, len(due), err)
	if hasDisk {
		a.disk.do(func() { a.watcher.saveResult(lines, err) })
	} else if err == nil {
		markSent(lines)
	}
	return err
}

// logSendError announces a retry only if it will happen even if the job ends now.
func (a *Alerter) logSendError(err error, retry bool) {
	msg := "could not send an alert; it stays pending"
	if retry && !a.throttledBeyondClose() {
		msg = "could not send an alert; retrying"
	}
	a.log.Warn(msg, "error", err)
}
