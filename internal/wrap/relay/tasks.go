package relay

import (
	"cmp"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/base/private"
	"github.com/logbraid/logbraid/internal/worker/bridge"
)

// startTaskReporting makes the publisher answer "logbraid tasks" for the watched processes, and warn about stuck tasks. A script
// may set the limit at any time, so the caller must call checkLimit regularly. Without a limit no timer runs.
//
// If the relay is killed, the tasks are named by the process that drains its buffer, unless the buffer directory was
// full or deleted.
//
// Those tasks are exact only if the buffer is on ext4, XFS or tmpfs, and is drained on the same Linux machine
// without a reboot. Otherwise they come from a snapshot that is saved each second, and "errors" shows "last seen".
func (b *inProcessBackend) startTaskReporting(c *childTracker, dir string) (checkLimit func()) {
	pub := private.Of(b.pub)
	pub.SetTaskSource(c.currentTasks)
	start := sync.OnceFunc(func() { go b.warnAboutStuckTasks(c, dir) })
	if limit := pub.Config().StuckAfter; limit > 0 {
		// The file tells Go workers that the relay warns for them. If it cannot be written, as on a full disk, a stuck
		// task is reported twice. Nothing is lost, so the error needs no message.
		_ = bridge.WriteRelayStuckAfter(dir, limit)
		start()
	}
	return func() {
		if bridge.ReadRelayStuckAfter(dir) > 0 {
			start()
		}
	}
}

func (b *inProcessBackend) warnAboutStuckTasks(c *childTracker, dir string) {
	pub := private.Of(b.pub)
	var detector bridge.StuckDetector
	tick := time.Tick(bridge.StuckCheckInterval)
	for {
		limit := cmp.Or(bridge.ReadRelayStuckAfter(dir), pub.Config().StuckAfter)
		if limit > 0 {
			for _, fields := range detector.Check(c.currentTasks(), limit, time.Now()) {
				pub.WarnStuck(fields)
			}
		}
		select {
		case <-b.output.Done():
			return
		case <-tick:
		}
	}
}
