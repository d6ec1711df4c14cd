package relay

import (
	"cmp"
	"sync"
	"time"

	"github.com/logbraid/logbraid/internal/worker/intake"
	"github.com/logbraid/logbraid/internal/worker/stuck"
)

// reportTasks makes the publisher answer "logbraid tasks" for the watched processes, and warn about stuck tasks. A script
// may set the limit at any time, so the caller must call checkLimit regularly. Without a limit no timer runs.
func (l *local) reportTasks(c *children, dir string) (checkLimit func()) {
	pub := intake.TasksOf(l.pub)
	pub.AnswerWith(c.openTasks)
	start := sync.OnceFunc(func() { go c.warnAboutStuckTasks(l.output.Done(), pub, dir) })
	if limit := pub.StuckAfter(); limit > 0 {
		_ = stuck.SetRelayLimit(dir, limit) // if the disk is full, a Go worker duplicates the warnings
		start()
	}
	return func() {
		if stuck.RelayLimit(dir) > 0 {
			start()
		}
	}
}

func (c *children) warnAboutStuckTasks(done <-chan struct{}, pub intake.Tasks, dir string) {
	var detector stuck.Detector
	for tick := time.Tick(stuck.CheckEvery); ; {
		if limit := cmp.Or(stuck.RelayLimit(dir), pub.StuckAfter()); limit > 0 {
			for _, fields := range detector.Check(c.openTasks(), limit, time.Now()) {
				pub.WarnStuck(fields)
			}
		}
		select {
		case <-done:
			return
		case <-tick:
		}
	}
}
