package awake

import (
	"context"
	"errors"
	"math"
	"testing"
	"testing/synctest"
	"time"
)

// runOut waits as a countdown asks, each time late by so much, and returns the time that took and the number of waits.
func runOut(c *Countdown, late time.Duration) (took time.Duration, waits int) {
	began := time.Now()
	for next := c.Next(); next > 0; next = c.Next() {
		time.Sleep(next + late)
		waits++
	}
	return time.Since(began), waits
}

func TestCountdown(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		name          string
		timeout, late time.Duration
		pauses        int // of an hour each, right after the start
		want          time.Duration
		wantWaits     int
	}{
		{name: "exact without a pause", timeout: 5 * time.Second, want: 5 * time.Second, wantWaits: 10},
		{name: "a pause counts for a hundredth", timeout: 5 * time.Second, pauses: 1, want: 4950 * ms, wantWaits: 10},
		{name: "steps in a debugger", timeout: 5 * time.Second, pauses: 20, want: 4 * time.Second, wantWaits: 8},
		{name: "a busy machine stretches no short timeout", timeout: 20 * ms, late: 30 * ms, want: 32 * ms, wantWaits: 1},
		{name: "a CPU limit is no pause", timeout: time.Second, late: 400 * ms, want: time.Second, wantWaits: 2},
		{name: "it ends although every check is late", timeout: time.Second, late: 1900 * ms, want: 199_550 * ms, wantWaits: 100},
		{name: "zero"},
		{name: "negative", timeout: -time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				countdown := NewCountdown(c.timeout)
				for range c.pauses {
					time.Sleep(time.Hour)
					if countdown.Expired() {
						t.Fatal("expired during a pause")
					}
				}
				if took, waits := runOut(&countdown, c.late); took != c.want || waits != c.wantWaits {
					t.Errorf("expired after %v and %d waits, want %v and %d", took, waits, c.want, c.wantWaits)
				}
			})
		})
	}
}

func TestShortTimeoutOutlastsOnlyDelaysOfOverASecond(t *testing.T) {
	for delay, wantExpired := range map[time.Duration]bool{time.Second: true, 1200 * time.Millisecond: false} {
		synctest.Test(t, func(t *testing.T) {
			countdown := NewCountdown(time.Second)
			time.Sleep(countdown.Next() + delay)
			if got := countdown.Expired(); got != wantExpired {
				t.Errorf("after a check that is %v late: got expired %t, want %t", delay, got, wantExpired)
			}
		})
	}
}

func TestLongestCountdownNeverWakes(t *testing.T) {
	c := NewCountdown(math.MaxInt64)
	if next := c.Next(); next < 365*24*time.Hour {
		t.Errorf("the next check is in %v", next)
	}
}

func TestAfterFunc(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		calls := make(chan time.Duration, 3)
		note := func() { calls <- time.Since(began) }
		AfterFunc(7*time.Second, note)
		stop := AfterFunc(5*time.Second, note)
		time.Sleep(4 * time.Second)
		stop()
		time.Sleep(time.Minute)
		if n, at := len(calls), <-calls; n != 1 || at != 7*time.Second {
			t.Errorf("got %d calls, the first after %v; want one after 7s", n, at)
		}
	})
}

func TestWithTimeoutEndsLikeTheStandardOne(t *testing.T) {
	type withTimeout func(context.Context, time.Duration) (context.Context, context.CancelFunc)
	type outcome struct {
		after                            time.Duration
		err, cause, childErr, childCause error
	}
	reason := errors.New("the parent's reason")
	for _, c := range []struct {
		name                                                string
		timeout, parentTimeout, parentCancelAt, ownCancelAt time.Duration
	}{
		{"expires", time.Second, time.Hour, time.Hour, time.Hour},
		{"has expired", 0, time.Hour, time.Hour, time.Hour},
		{"the parent's deadline", time.Minute, time.Second, time.Hour, time.Hour},
		{"the parent is cancelled", time.Minute, time.Hour, time.Second, time.Hour},
		{"is cancelled", time.Minute, time.Hour, time.Hour, time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				observe := func(with withTimeout) outcome {
					began := time.Now()
					parent, release := context.WithTimeout(t.Context(), c.parentTimeout)
					defer release()
					parent, cancelParent := context.WithCancelCause(parent)
					ctx, cancel := with(parent, c.timeout)
					child, releaseChild := context.WithCancel(ctx)
					defer releaseChild()
					time.AfterFunc(c.parentCancelAt, func() { cancelParent(reason) })
					time.AfterFunc(c.ownCancelAt, cancel)
					<-child.Done()
					cancel()
					return outcome{time.Since(began), ctx.Err(), context.Cause(ctx), child.Err(), context.Cause(child)}
				}
				if got, want := observe(WithTimeout), observe(context.WithTimeout); got != want {
					t.Errorf("got %v, want %v", got, want)
				}
			})
		})
	}
}
