// Package awake provides timeouts that do not count a pause of this process, as by Ctrl-Z, a debugger or a frozen container.
//
// A plain timer fires as soon as the process continues, before the reply that has been waiting is read. So use this package
// for a timeout that drops, kills or gives up, and package time for a lease or a retry. See
// docs/adr/0029-timeouts-do-not-count-a-pause.md.
//
// The Python module waits for its relay in steps too. embedded.Cmd applies Cancel and WaitDelay itself, since os/exec uses a plain timer.
package awake

import "time"

const (
	// steps is how often a timeout is checked. Nothing runs while no timeout does.
	steps = 10

	// minPause is how late a check must be, at least, to count as a pause. A container's CPU limit can stop a process
	// for several scheduling periods of 0.1 s each. If that counted as a pause, it would multiply a short timeout.
	minPause = time.Second
)

// Paused returns how much of the time since began to put down to a pause, for a wait that was to last as long as planned.
//
// That is 0 unless the wait has overrun by its own length and by minPause. The pause may have begun at once, so only a tenth of
// the wait counts then. It is not nothing, so that a timeout also ends in a process that is starved of CPU time.
func Paused(began time.Time, planned time.Duration) time.Duration {
	elapsed := time.Since(began)
	if elapsed-planned <= max(planned, minPause) {
		return 0
	}
	return elapsed - planned/10
}

// A Countdown is a timeout for a caller that has its own timer or polling loop. Without a pause it is exact. It is not safe for
// concurrent use.
type Countdown struct {
	left, step time.Duration
	checkedAt  time.Time
}

// NewCountdown starts a countdown of d.
func NewCountdown(d time.Duration) Countdown {
	return Countdown{left: max(d, 0), step: max(d/steps, time.Millisecond), checkedAt: time.Now()}
}

// Next returns the longest wait before the next call; a later call counts as a pause. It returns 0 once the time is up.
func (c *Countdown) Next() time.Duration {
	now := time.Now()
	counted := now.Sub(c.checkedAt) - Paused(c.checkedAt, c.step)
	c.left -= min(max(counted, 0), c.left)
	c.checkedAt = now
	return min(c.left, c.step)
}

// Expired reports whether the time is up. It is [Countdown.Next] for a loop that polls more often than that asks.
func (c *Countdown) Expired() bool { return c.Next() == 0 }
