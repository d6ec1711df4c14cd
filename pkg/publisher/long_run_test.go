package publisher

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/logbraid/logbraid/internal/store/ring"
)

func TestUnclosedEndingOfALongRunIsAWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := waitState{fromEnv: true}.newRun(t)
		var e deathEvidence
		e.add(r)
		for _, want := range []ring.UnclosedPolicy{ring.UnclosedIsExpected, ring.UnclosedMayBeDeath} {
			time.Sleep(longRun - time.Second)
			e.maintain()
			if got := r.ring.UnclosedPolicy(); got != want {
				t.Errorf("after %v: got the policy %d, want %d", time.Since(r.ring.Info().Created), got, want)
			}
		}
	})
}
