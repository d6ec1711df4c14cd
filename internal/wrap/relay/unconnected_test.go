package relay

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func TestMarkerLastsFromDeadlineToFirstConnection(t *testing.T) {
	for _, connectAfter := range []time.Duration{0, 300 * time.Millisecond, 5 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			marker := filepath.Join(t.TempDir(), unconnectedMarker)
			began := time.Now()
			markUntil(func() bool { return time.Since(began) >= connectAfter }, marker, began.Add(time.Second), nil)
			if got, want := time.Since(began), min(connectAfter, time.Second); got != want {
				t.Errorf("waited %v, want %v", got, want)
			}
			for range 10 {
				synctest.Wait()
				_, err := os.Stat(marker)
				if want := time.Since(began) < connectAfter; (err == nil) != want {
					t.Errorf("after %v of %v: marker exists = %v, want %v", time.Since(began), connectAfter, err == nil, want)
				}
				time.Sleep(time.Second)
			}
		})
	}
}
