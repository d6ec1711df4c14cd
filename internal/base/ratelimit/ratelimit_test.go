package ratelimit

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAllowOnceInAnInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Limiter
		for second := range 25 {
			if got, want := l.Allow(10*time.Second), second%10 == 0; got != want {
				t.Errorf("after %d s: got %v, want %v", second, got, want)
			}
			time.Sleep(time.Second)
		}
	})
}

func TestBucketRefillsUpToItsBurst(t *testing.T) {
	var l Limiter
	began := time.Now()
	for _, c := range []struct {
		after time.Duration
		want  int
	}{{0, 3}, {time.Second - 1, 0}, {time.Second, 1}, {3 * time.Second, 2}, {time.Hour, 3}} {
		got := 0
		for range 10 {
			if l.AllowBurst(began.Add(c.after), time.Second, 3) {
				got++
			}
		}
		if got != c.want {
			t.Errorf("after %v: got %d tokens, want %d", c.after, got, c.want)
		}
	}
}
