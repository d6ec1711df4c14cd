package embedded

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestServerRestartsBackOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b restartBackoff
		for range 2 { // the second fault comes after a minute without one
			var seconds []float64
			for began := time.Now(); time.Since(began) < 30*time.Second; time.Sleep(storeCheckEvery) {
				if b.due() {
					b.recordRestart()
					seconds = append(seconds, time.Since(began).Seconds())
				}
			}
			if want := []float64{0, 0.5, 1.5, 3.5, 7.5, 15.5, 23.5}; !slices.Equal(seconds, want) {
				t.Errorf("restarts at %v s, want %v", seconds, want)
			}
			time.Sleep(time.Minute)
		}
	})
}
