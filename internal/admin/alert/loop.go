package alert

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/logbraid/logbraid/internal/base/awake"
	"github.com/logbraid/logbraid/internal/base/guard"
)

const (
	sendTimeout = 10 * time.Second // per attempt
	// maxInterrupted is how often the process may die while it sends an alert. The target may be a command that kills it.
	maxInterrupted = 2
)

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
	outages := queue{&a.outageSchedule, a.outages.dueLines}
	if !hasDisk {
		return []queue{outages}
	}
	return []queue{outages, {&a.schedule, a.dueLinesOfLog}}
}

// allAlerts is the queue of Close, which sends as few messages as it can.
func (a *Alerter) allAlerts() queue { return queue{&a.schedule, a.dueLines} }

// tick reads the log, schedules or sends a message if an alert is due, and pings.
func (a *Alerter) tick() {
	a.outages.observe(a.LastOutage)
	hasDisk := a.disk.isIdle() && a.disk.do(a.catchUp)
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
	if hasDisk && a.isListening && !isStuck {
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
		a.dropInterrupted()
	}
	due := q.dueLines()
	m, lines := a.compose(due)
	if len(lines) == 0 {
		return nil
	}
	if hasDisk {
		a.disk.do(func() { a.saveAttempt(lines) })
	}
	ctx, cancel := awake.WithTimeout(context.Background(), timeout)
	defer cancel()
	err := a.send(ctx, m)
	q.noteAttempt(err)
	a.noteStatus(err)
	a.explainSend(lines, len(due), err)
	if hasDisk {
		a.disk.do(func() { a.saveResult(lines, err) })
	} else if err == nil {
		markSent(lines)
	}
	return err
}

func (a *Alerter) saveAttempt(lines []line) {
	for _, l := range lines {
		a.attempts[l.key]++
	}
	a.save()
}

func (a *Alerter) saveResult(lines []line, sendErr error) {
	if sendErr == nil {
		markSent(lines)
	}
	for _, l := range lines {
		delete(a.attempts, l.key)
	}
	a.save()
}

// dropInterrupted gives up the alerts during whose sending too many processes have died.
func (a *Alerter) dropInterrupted() {
	due := a.dueLines()
	for _, l := range due {
		if a.attempts[l.key] >= maxInterrupted {
			a.Diagnostics.Warn("two processes have exited while sending this alert; it may not have arrived, and is not sent again", "alert", l.text)
			l.markSent()
		}
	}
	maps.DeleteFunc(a.attempts, func(key string, n int) bool {
		return n >= maxInterrupted || !slices.ContainsFunc(due, func(l line) bool { return l.key == key })
	})
}

// logSendError announces a retry only if it will happen even if the job ends now.
func (a *Alerter) logSendError(err error, retry bool) {
	msg := "could not send an alert; it stays pending"
	if retry && !a.throttledBeyondClose() {
		msg = "could not send an alert; retrying"
	}
	a.Diagnostics.Warn(msg, "error", err)
}
