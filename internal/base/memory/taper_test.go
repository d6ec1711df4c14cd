package memory

import (
	"runtime"
	"runtime/debug"
	"testing"
	"time"
)

func awaitGCPercent(t *testing.T, want uint64) {
	t.Helper()
	for began := time.Now(); ; {
		runtime.GC()
		got := readMetric("/gc/gogc:percent")
		if got == want {
			return
		}
		if time.Since(began) > time.Minute {
			t.Fatalf("got GOGC=%d, want %d", got, want)
		}
	}
}

func TestHeadroomFollowsLiveHeap(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(usualGCPercent))
	restore := TaperHeadroom()
	defer restore()
	large := make([]byte, 6*maxHeadroom)
	awaitGCPercent(t, minGCPercent)
	runtime.KeepAlive(large)
	awaitGCPercent(t, usualGCPercent)
}

func TestTaperLeavesGOGCAlone(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(300))
	restore := TaperHeadroom()
	awaitGCPercent(t, 300)
	restore()
	awaitGCPercent(t, 300)
}
