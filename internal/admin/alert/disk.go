package alert

import (
	"time"

	"github.com/logbraid/logbraid/internal/base/guard"
)

// diskPatience is how long the loop waits for a step on the disk before it goes on without it.
const diskPatience = 5 * time.Second

// A diskQueue runs the steps that use the log's volume, one after another and each on a goroutine of its own. If the volume hangs, the
// loop can thus still alert of that outage. While a step runs, it owns the watcher.
type diskQueue struct {
	done chan struct{} // closed when the newest step has ended; nil before the first
}

// do queues a step, and reports whether it has ended within diskPatience. A panic only ends the step.
func (q *diskQueue) do(step func()) bool {
	previous := *q
	done := make(chan struct{})
	q.done = done
	go func() {
		defer close(done)
		previous.wait()
		_ = guard.Run(step)
	}()
	select {
	case <-done:
		return true
	case <-time.After(diskPatience):
		return false
	}
}

func (q *diskQueue) isIdle() bool {
	select {
	case <-q.done:
		return true
	default:
		return q.done == nil
	}
}

// wait returns when all steps have ended.
func (q *diskQueue) wait() {
	if q.done != nil {
		<-q.done
	}
}
