package clock

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c Clock
		for _, d := range []time.Duration{0, 1, resyncInterval - 2, 1, 1, 10 * resyncInterval, 3 * time.Hour} {
			time.Sleep(d)
			if now := c.Now(); !now.Equal(time.Now()) {
				t.Errorf("after %v: %v, want %v", d, now, time.Now())
			}
		}
	})
}

// The wall clock is changed, simulated by a base that is an hour off.
func TestClockFollowsWallClockStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c Clock
		now := time.Now()
		c.base.Store(&reading{now, now.Add(-time.Hour).Unix(), 0})
		time.Sleep(resyncInterval)
		if now := c.Now(); !now.Equal(time.Now()) {
			t.Errorf("%v later it is %v, want %v", resyncInterval, now, time.Now())
		}
	})
}
