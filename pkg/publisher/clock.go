package publisher

import (
	"sync/atomic"
	"time"
)

// A clock returns the time at about half the cost of time.Now, which reads both the wall clock and the monotonic one.
// It adds the elapsed monotonic time to a cached reading of both. They advance at the same rate; a step of the wall
// clock, or a resume from sleep, is noticed within clockResyncInterval.
type clock struct{ base atomic.Pointer[clockReading] }

// A clockReading is both clocks at one moment.
type clockReading struct {
	at         time.Time
	sec, nanos int64 // since 1970, apart: dividing would take longer than adding
}

const clockResyncInterval = 10 * time.Millisecond

func (c *clock) now() time.Time {
	if b := c.base.Load(); b != nil {
		if d := time.Since(b.at); d < clockResyncInterval {
			return time.Unix(b.sec, b.nanos+int64(d))
		}
	}
	now := time.Now()
	c.base.Store(&clockReading{now, now.Unix(), int64(now.Nanosecond())})
	return now
}
