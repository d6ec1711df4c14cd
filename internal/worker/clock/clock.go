// Package clock gives log calls a cheap reading of the time.
package clock

import (
	"sync/atomic"
	"time"
)

// A Clock returns the time at about half the cost of time.Now, which reads both the wall clock and the monotonic one.
// It adds the elapsed monotonic time to a cached reading of both. They advance at the same rate; a step of the wall
// clock, or a resume from sleep, is noticed within resyncInterval.
type Clock struct{ base atomic.Pointer[reading] }

// A reading is both clocks at one moment.
type reading struct {
	at         time.Time
	sec, nanos int64 // since 1970, apart: dividing would take longer than adding
}

const resyncInterval = 10 * time.Millisecond

// Now returns the current time. It is safe for concurrent use.
func (c *Clock) Now() time.Time {
	if b := c.base.Load(); b != nil {
		if d := time.Since(b.at); d < resyncInterval {
			return time.Unix(b.sec, b.nanos+int64(d))
		}
	}
	now := time.Now()
	c.base.Store(&reading{now, now.Unix(), int64(now.Nanosecond())})
	return now
}
