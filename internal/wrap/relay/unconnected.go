package relay

import (
	"os"
	"path/filepath"
	"time"
)

// unconnectedMarker is a file in the relay's directory until its first connection. Meanwhile the Python module also prints its
// records: in a sandbox that cannot reach the master, the buffer vanishes and the output is the only way to the log.
// So some records can be logged twice if connecting takes more than a second.
const unconnectedMarker = "unconnected"

const connectionPollEvery = 10 * time.Millisecond

// AwaitFirstConnection waits until the relay has reached its server, or until the deadline. In that case, Python processes print
// their records until it has. Call it before any of them knows the directory.
func (r *PythonRelay) AwaitFirstConnection(deadline time.Time) {
	hasConnected := func() bool {
		stats := r.backend.pub.Stats()
		return stats.Connected || stats.Acked > 0
	}
	markUntil(hasConnected, filepath.Join(r.Dir(), unconnectedMarker), deadline, r.backend.output.Done())
}

// markUntil waits for a condition. If the deadline comes first, it leaves a marker file, and removes that in the background.
func markUntil(condition func() bool, marker string, deadline time.Time, done <-chan struct{}) {
	for time.Now().Before(deadline) {
		if condition() {
			return
		}
		time.Sleep(connectionPollEvery)
	}
	if condition() || os.WriteFile(marker, nil, 0o644) != nil {
		return
	}
	go func() {
		for tick := time.Tick(connectionPollEvery); !condition(); {
			select {
			case <-done:
				return
			case <-tick:
			}
		}
		_ = os.Remove(marker) // on error, records are printed as well as sent
	}()
}
