package remote

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestRetryCountsFromTheLastProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, limit := range []time.Duration{0, QuestionRetry, FollowerRetry, Forever} {
			retry := Retry{For: limit}
			for range 2 {
				began := time.Now()
				for delay, ok := retry.Next(); ok && time.Since(began) < time.Hour; delay, ok = retry.Next() {
					time.Sleep(delay)
				}
				if got := min(time.Since(began), time.Hour); got != min(limit, time.Hour) {
					t.Errorf("retried for %v, want %v", got, limit)
				}
				retry.Reset()
			}
		}
	})
}
